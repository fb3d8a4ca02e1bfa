#include "crashtest/call_names.h"

#include <gtest/gtest.h>

namespace cairn::crashtest {
namespace {

TEST(CallNamesTest, LeaseIdsAndUuidsAreMaskedButShortNumbersStay) {
  EXPECT_EQ(MaskLongNumbers(R"(put "lock/694d8f2a11c03b07")"), R"(put "lock/*")");
  EXPECT_EQ(MaskLongNumbers(R"(del "s/0b1e7c52-93aa-4d0e-8f10-5c2e9d7b6a41/x")"), R"(del "s/*/x")");
  EXPECT_EQ(MaskLongNumbers(R"(put "jobs/1234567")"), R"(put "jobs/1234567")");
}

TEST(CallNamesTest, WordsThatDifferBetweenTwoRunsAreRandom) {
  const CallNames names(
      {R"(put "n/Xk3Zq/info")", R"(put "n/Xk3Zq/beat")", R"(put "n/all/info")", R"(get "w4711")"},
      {R"(put "n/Xp0Tq/info")", R"(put "n/Xp0Tq/beat")", R"(put "n/all/info")", R"(get "w4731")"});
  EXPECT_EQ(names.StableName(R"(put "n/other/info")"), R"(put "n/**/info")");
  EXPECT_EQ(names.StableName(R"(put "n/other/beat")"), R"(put "n/**/beat")");
  EXPECT_EQ(names.StableName(R"(get "w98")"), R"(get "w**")");
  EXPECT_EQ(names.StableName(R"(put "n/all/info")"), R"(put "n/all/info")");
  EXPECT_EQ(names.StableName(R"(del "n/other/info")"), R"(del "n/other/info")");
}

TEST(CallNamesTest, ARandomKeyDoesNotStandInForACallThatOneRunLacks) {
  const CallNames names({R"(put "schema")", R"(put "key12")"}, {R"(put "key34")"});
  EXPECT_EQ(names.StableName(R"(put "schema")"), R"(put "schema")");
  EXPECT_EQ(names.StableName(R"(put "key56")"), R"(put "key**")");
}

TEST(CallNamesTest, TheEndsOfAPatternDoNotOverlap) {
  EXPECT_TRUE(MatchesPattern("a//b", "a/**/b"));
  EXPECT_FALSE(MatchesPattern("a/b", "a/**/b"));
}

}  // namespace
}  // namespace cairn::crashtest
