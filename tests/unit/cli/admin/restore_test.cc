#include <gtest/gtest.h>

#include <filesystem>

#include "cli/admin/admin_commands.h"
#include "unit/cli/command_fixture.h"

namespace cairn::cli {
namespace {

class RestoreVerb : public CommandFixture {
 protected:
  /// The exit code. The backup is a text file.
  int Restore(const std::string& options) {
    std::ofstream(directory_.Sub("backup")) << "this is no backup at all\n";
    std::ostringstream said;
    CLI::App app("cairn");
    int code = 0;
    AddRestore(&app, &code, {nullptr, &said, &said, nullptr});
    app.parse("restore " + directory_.Sub("backup") + " --config " + File() + " " + options);
    err_ = said.str();
    return code;
  }

  const std::string to_ = "--out " + directory_.Sub("new");
};

TEST_F(RestoreVerb, BadInputIsNamedAndMakesNothing) {
  EXPECT_EQ(Restore(to_ + " --at-time noon"), 2);
  EXPECT_NE(err_.find("a date, a time and a zone"), std::string::npos) << err_;
  EXPECT_EQ(Restore("--out " + File()), 2);
  EXPECT_NE(err_.find("already exists"), std::string::npos) << err_;
  EXPECT_EQ(Restore(to_ + " --json"), 6);
  EXPECT_NE(err_.find(R"("error":"integrity")"), std::string::npos) << err_;
  EXPECT_THROW(Restore(to_ + " --at 3 --at-revision 3"), CLI::ExcludesError);
  EXPECT_FALSE(std::filesystem::exists(directory_.Sub("new")));
  EXPECT_FALSE(std::filesystem::exists(directory_.Sub("new.partial")));
}

}  // namespace
}  // namespace cairn::cli
