#include "cli/word_order.h"

#include <gtest/gtest.h>

#include "cli/commands.h"
#include "cli/time_options.h"

namespace cairn::cli {
namespace {

std::string InParserOrder(const std::string& line) {
  CLI::App app;
  app.require_subcommand(1);
  GlobalOptions global;
  int code = 0;
  AddClientCommands(&app, &global, &code);
  return CLI::detail::join(VerbFirst(DescribeProgram(app), CLI::detail::split(line, ' ')), " ");
}

TEST(WordOrderTest, OptionsMoveBehindTheVerb) {
  EXPECT_EQ(InParserOrder("--json --timeout 5s put k v"), "put --json --timeout 5s k v");
  EXPECT_EQ(InParserOrder("--config=f lease --json grant 5"), "lease grant --config=f --json 5");
  EXPECT_EQ(InParserOrder("--json head check a b"), "head check --json a b");
  EXPECT_EQ(InParserOrder("--json put -- -k -v"), "put --json -- -k -v");
}

TEST(WordOrderTest, AValueIsNoVerbAndAStrayWordIsNoArgument) {
  EXPECT_EQ(InParserOrder("--key del get k"), "get --key del k");
  EXPECT_EQ(InParserOrder("--json k del"), "k --json del");
}

TEST(WordOrderTest, AnAliasCountsOnlyInThePlaceOfTheVerb) {
  EXPECT_EQ(InParserOrder("set set delete"), "put set delete");
  EXPECT_EQ(InParserOrder("--json delete set"), "del --json set");
}

TEST(WordOrderTest, WhatBeginsWithItsVerbStaysAsItIs) {
  for (const char* line : {"put --json k v", "lock l -- ls --json", "backup --json verify f",
                           "get --version", "head -o check"}) {
    EXPECT_EQ(InParserOrder(line), line);
  }
}

TEST(TimeOptionsTest, ADurationArrivesAsSecondsAndIsCheckedAsSeconds) {
  CLI::App app;
  CLI::App* verb = app.add_subcommand("verb");
  double wait = 0;
  unsigned life = 0;
  std::string key;
  verb->add_option("--wait", wait)->type_name("TIME");
  verb->add_option("TIME", life)->check(CLI::Range(1U, 6000U));
  verb->add_option("KEY", key);
  ReadDurationsAsSeconds(&app);
  app.parse("verb 1h30m 5s --wait 50ms");
  EXPECT_EQ(life, 5400U);
  EXPECT_EQ(key, "5s");
  EXPECT_DOUBLE_EQ(wait, 0.05);
  app.parse("verb 90 --wait 1e-3");
  EXPECT_EQ(life, 90U);
  EXPECT_DOUBLE_EQ(wait, 0.001);
  EXPECT_THROW(app.parse("verb 2h"), CLI::ValidationError);
  EXPECT_THROW(app.parse("verb 1500ms"), CLI::ValidationError);
}

}  // namespace
}  // namespace cairn::cli
