#include "cli/render/fault_syntax.h"

#include <gtest/gtest.h>

#include <set>

namespace cairn::cli {
namespace {

using Kind = api::FaultCall::Kind;

Result<api::FaultCall> Parse(const std::string& verb, const std::vector<std::string>& arguments) {
  return ParseFaultCommand(*FindFaultCommand(verb), arguments);
}

TEST(StopWordsTest, EveryStopHasItsWords) {
  std::set<Kind> kinds;
  for (const FaultCommand& verb : AllFaultCommands()) {
    for (const auto& [word, kind] : verb.kinds) {
      EXPECT_TRUE(kinds.insert(kind).second) << verb.name;
    }
  }
  kinds.insert(Kind::kIntercept);  // Only the crash test sends it.
  EXPECT_EQ(kinds.size(), static_cast<std::size_t>(Kind::kRealSync) -
                              static_cast<std::size_t>(Kind::kFailProcess));
}

TEST(StopWordsTest, WordsAreTakenWithoutRegardToCase) {
  EXPECT_EQ(Parse("HOLD", {"Promise"})->kind, Kind::kHoldPromise);
  EXPECT_EQ(Parse("crash", {"after"})->kind, Kind::kCrashAfterCommit);
  EXPECT_EQ(Parse("fulldisk", {"off"})->kind, Kind::kFreeDisk);
  EXPECT_EQ(Parse("pause", {})->kind, Kind::kPause);
  const Result<api::FaultCall> delay = Parse("delay", {"3000", "P2"});
  ASSERT_TRUE(delay.ok());
  EXPECT_EQ(delay->kind, Kind::kDelay);
  EXPECT_EQ(delay->ms, 3000U);
  EXPECT_EQ(delay->b, 2U);
  EXPECT_EQ(Parse("slowDisk", {"5"})->ms, 5U);
  EXPECT_EQ(Parse("slowDisk", {"1.5s"})->ms, 1500U);
}

TEST(StopWordsTest, WrongArgumentsAreAnsweredWithTheRightOnes) {
  EXPECT_EQ(FindFaultCommand("stop"), nullptr);
  EXPECT_EQ(Parse("hold", {}).status().message(), "write hold accepted|promise|decided");
  EXPECT_EQ(Parse("hold", {"accept"}).status().code(), Code::kUsage);
  EXPECT_EQ(Parse("hold", {"accepted", "promise"}).status().code(), Code::kUsage);
  EXPECT_EQ(Parse("pause", {"3"}).status().message(), "pause takes no arguments");
  EXPECT_EQ(Parse("delay", {}).status().message(), "write delay MS [PEER]");
  EXPECT_EQ(Parse("delay", {"1", "2", "3"}).status().code(), Code::kUsage);
  EXPECT_EQ(Parse("delay", {"1x"}).status().code(), Code::kUsage);
  EXPECT_EQ(Parse("delay", {"1", "x"}).status().code(), Code::kUsage);
  EXPECT_EQ(Parse("slowDisk", {"1", "2"}).status().code(), Code::kUsage);
  EXPECT_EQ(Parse("slowDisk", {"99999999999"}).status().code(), Code::kUsage);
}

}  // namespace
}  // namespace cairn::cli
