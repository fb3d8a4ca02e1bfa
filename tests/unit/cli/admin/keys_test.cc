#include <gtest/gtest.h>

#include <sstream>

#include "base/keys/key_file.h"
#include "cli/admin/admin_commands.h"
#include "tests/unit/storage/temp_directory.h"
#include "unit/cli/command_fixture.h"

namespace cairn::cli {
namespace {

/// Runs `cairn keys …`, and returns its exit code and output.
std::pair<int, std::string> RunKeys(const std::vector<std::string>& words) {
  std::ostringstream out;
  std::ostringstream err;
  Streams streams = RealStreams();
  streams.out = &out;
  streams.err = &err;
  int exit_code = -1;
  CLI::App app;
  GlobalOptions global;
  AddKeys(&app, &global, &exit_code, streams);
  std::vector<std::string> reversed(words.rbegin(), words.rend());
  reversed.emplace_back("keys");
  app.parse(reversed);
  return {exit_code, out.str() + err.str()};
}

using KeysReloadTest = CommandFixture;

TEST_F(KeysReloadTest, ANodeThatIsDownDoesNotHideALostReply) {
  for (const NodeId running : {1U, 2U, 3U}) {
    for (auto& [id, node] : fake_.nodes) {
      node.up = id == running;
      node.answer = [](const api::CallBody&) { return std::nullopt; };
    }
    EXPECT_EQ(Run({"keys", "reload", "--config", File()}), 5) << err_;
  }
}

TEST(KeysVerbTest, ANewKeyComesWithItsTable) {
  const storage::TempDirectory directory;
  const std::string path = directory.Sub("bill.key");
  const auto [code, text] = RunKeys({"new", "bill", "--role", "reader", "--out", path});
  EXPECT_EQ(code, 0);
  const auto keys = keys::LoadKeyFile(path);
  ASSERT_TRUE(keys.ok());
  EXPECT_NE(text.find("[[client]]\nname = \"bill\"\nrole = \"reader\"\nkey = \"" +
                      keys->link.public_key.ToBase64() + "\"\ncertificate_sha256 = []\n"),
            std::string::npos)
      << text;
  EXPECT_NE(RunKeys({"show", path}).second.find(keys->link.public_key.ToBase64()),
            std::string::npos);
  EXPECT_EQ(RunKeys({"new", "bill", "--out", path}).first, 2);
  EXPECT_EQ(RunKeys({"show", directory.Sub("none")}).first, 2);
}

}  // namespace
}  // namespace cairn::cli
