#include "chain/closing.h"

#include <gtest/gtest.h>

#include "chain/block_format.h"
#include "common/version.h"

namespace cairn::chain {
namespace {

constexpr Micros kLastKept = 1'800'000'000 * kSecond;

BlockPtr LastKept() { return Seal(7, Hash{{1}}, kLastKept, {VersionRequest(kSecondVersion)}); }
Signers NewNodes() { return {{1, {11, {{1, 2}}}}, {2, {12, {{3, 4}}}}}; }

TEST(Closing, NamesVersionIncarnationsKeysAndTheTimeAsRevision) {
  const BlockPtr block = SealClosing(*LastKept(), NewNodes(), 2, kLastKept + 5, 3).value();
  EXPECT_TRUE(VerifyLink(*LastKept(), *block).ok());
  ASSERT_EQ(block->requests.size(), 4U);
  EXPECT_EQ(VersionOf(block->requests[0]), kSecondVersion);
  EXPECT_EQ(IncarnationsIn(*block), (Incarnations{{1, 11}, {2, 12}}));
  EXPECT_EQ(DecodeSigners(block->requests[2].value).value(), (SignerList{2, NewNodes()}));
  Slot doubted = 0;
  EXPECT_EQ(SkipOf(block->requests[3], &doubted), kLastKept + 5);
  EXPECT_EQ(doubted, 3U);
  EXPECT_EQ(SkipIn(*block), kLastKept + 5);
  EXPECT_EQ(SkipIn(*LastKept()), std::nullopt);
}

TEST(Closing, NamesNoKeysInAChainWithoutSigners) {
  EXPECT_EQ(SealClosing(*LastKept(), NewNodes(), 0, kLastKept + 1).value()->requests.size(), 3U);
}

TEST(Closing, RefusesAClockThatCouldRepeatRevisionsOrExceedJson) {
  for (const Micros wall : {kLastKept - 9 * kSecond, kLastKept, Micros{1} << 53}) {
    const Result<BlockPtr> block = SealClosing(*LastKept(), NewNodes(), 2, wall);
    EXPECT_EQ(block.status().code(), Code::kUsage);
    EXPECT_NE(block.status().message().find("Set the clock"), std::string::npos);
  }
}

}  // namespace
}  // namespace cairn::chain
