#include <gtest/gtest.h>

#include <filesystem>

#include "cli/admin/admin_commands.h"
#include "tests/unit/offline/export_sample.h"
#include "unit/cli/command_fixture.h"

namespace cairn::cli {
namespace {

class ImportVerb : public CommandFixture {
 protected:
  /// The exit code.
  int Import(const std::string& text, const std::string& options) {
    std::ofstream(directory_.Sub("keys.jsonl")) << text;
    std::ostringstream out;
    std::ostringstream err;
    CLI::App app("cairn");
    int code = 0;
    AddImport(&app, &code, {nullptr, &out, &err, nullptr});
    app.parse("import " + directory_.Sub("keys.jsonl") + " --config " + File() + " --out " +
              directory_.Sub("new") + options);
    out_ = out.str();
    err_ = err.str();
    return code;
  }
};

TEST_F(ImportVerb, FaultsGoToStandardErrorAlsoWithJson) {
  EXPECT_EQ(Import(offline::testing::ExportOf({offline::testing::KeyLine("")}), " --json"), 2);
  EXPECT_TRUE(err_.starts_with("line 2: key \"\": ")) << err_;
  EXPECT_EQ(text::Json::parse(out_).at("error"), "usage");
  EXPECT_FALSE(std::filesystem::exists(directory_.Sub("new")));
}

TEST_F(ImportVerb, ItSaysWhatWasMadeAndHowToStartIt) {
  EXPECT_EQ(Import(offline::testing::kSampleExport, " --bump-revision 0"), 0) << err_;
  EXPECT_TRUE(out_.starts_with("imported 3 keys and 2 leases at revision 90: ")) << out_;
  EXPECT_NE(out_.find("cairn server 1 --data " + directory_.Sub("new/node1")), std::string::npos);
  EXPECT_NE(out_.find("The next write gets revision 91"), std::string::npos) << out_;
}

}  // namespace
}  // namespace cairn::cli
