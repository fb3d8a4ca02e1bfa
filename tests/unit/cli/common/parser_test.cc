#include "cli/common/parser.h"

#include <gtest/gtest.h>

#include <sstream>
#include <string>

#include "base/system/home.h"

namespace cairn::cli {
namespace {

class ParserTest : public ::testing::Test {
 protected:
  /// Returns the variables after the line has run, or the first line of its error.
  static std::string Parse(const std::string& line) {
    CLI::App app;
    app.require_subcommand(1);
    std::string key;
    std::string out;
    double wait = 0;
    bool force = false;
    CLI::App* const put = app.add_subcommand("put")->alias("set");
    CLI::App* const grant =
        app.add_subcommand("lease")->require_subcommand(1)->add_subcommand("grant");
    for (CLI::App* command : {put, grant}) {
      command->add_option("KEY", key);
      command->add_option("--out", out)->type_name("FILE");
      command->add_option("--wait", wait)->type_name("TIME")->check(CLI::Range(0.0, 6000.0));
      command->add_flag("--force", force);
    }
    app.add_subcommand("serve");
    std::ostringstream printed;
    Streams streams = RealStreams();
    streams.err = &printed;
    int code = 0;
    ParseAndRun(&app, CLI::detail::split(line, ' '), streams, &code);
    if (code == 0) {
      printed << key << "|" << out << "|" << wait << "|" << force;
    }
    return printed.str().substr(0, printed.str().find('\n'));
  }
};

TEST_F(ParserTest, OptionsMayPrecedeTheCommand) {
  EXPECT_EQ(Parse("--force --wait 5 put k"), "k||5|1");
  EXPECT_EQ(Parse("--out=f lease --force grant k"), "k|f|0|1");
  EXPECT_EQ(Parse("--force put -- -k"), "-k||0|1");
  EXPECT_EQ(Parse("--force serve"), R"(cairn serve: unknown option "--force")");
}

TEST_F(ParserTest, AValueIsNoCommandAndAStrayWordIsNoArgument) {
  EXPECT_EQ(Parse("--out serve put k"), "k|serve|0|0");
  EXPECT_TRUE(Parse("--force k put").starts_with(R"(cairn: there is no command "k")"));
}

TEST_F(ParserTest, AnAliasCountsOnlyInThePositionOfTheCommand) {
  EXPECT_EQ(Parse("--force set set"), "set||0|1");
}

TEST_F(ParserTest, ADurationArrivesAsSecondsAndIsCheckedAsSeconds) {
  EXPECT_EQ(Parse("put 5s --wait 1h30m"), "5s||5400|0");
  EXPECT_EQ(Parse("put k --wait 50ms"), "k||0.05|0");
  EXPECT_EQ(Parse("put k --wait 1e-3"), "k||0.001|0");
  EXPECT_TRUE(Parse("put k --wait 2h").starts_with("cairn put: --wait: "));
}

TEST_F(ParserTest, ATildeIsTheHomeDirectoryOnlyInPaths) {
  EXPECT_EQ(Parse("put ~/k --out=~/o"), "~/k|" + system::ExpandHome("~/o").value() + "|0|0");
}

}  // namespace
}  // namespace cairn::cli
