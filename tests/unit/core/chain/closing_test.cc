#include "core/chain/closing.h"

#include <gtest/gtest.h>

#include "base/common/version.h"
#include "core/chain/block_format.h"
#include "core/chain/recovery.h"

namespace cairn::chain {
namespace {

constexpr Micros kLastKept = 1'800'000'000 * kSecond;
constexpr Revision kTicksOfLastKept = 3'277'440'000'000;

BlockPtr LastKept() { return Seal(7, Hash{{1}}, kLastKept, {MakeVersionRequest(kSecondVersion)}); }
Signers NewNodes() { return {{1, {11, {{1, 2}}}}, {2, {12, {{3, 4}}}}}; }

/// Of a chain without a table, whose nodes 1 and 2 go on and are named as signers at slot `listed`.
ClosingOptions OfTheSameNodes(Slot listed) {
  return {.members = MembersFromIncarnations({{1, 1}, {2, 2}}),
          .signers = {listed, {{1, {1, {{5, 6}}}}, {2, {2, {{7, 8}}}}}},
          .nodes = InitialMembers({1, 2}).entries,
          .keys = NewNodes(),
          .blocks_in_doubt = 3};
}

TEST(ClosingOptions, NamesVersionIncarnationsKeysAndTheTimeAsRevision) {
  const BlockPtr block = SealClosingBlock(*LastKept(), OfTheSameNodes(2), kLastKept + 50).value();
  EXPECT_TRUE(VerifyLink(*LastKept(), *block).ok());
  ASSERT_EQ(block->requests.size(), 4U);
  EXPECT_EQ(ParseVersionRequest(block->requests[0]), kSecondVersion);
  EXPECT_EQ(IncarnationsIn(*block), (Incarnations{{1, 11}, {2, 12}}));
  EXPECT_EQ(DecodeSigners(block->requests[2].value).value(), (SignerList{2, NewNodes()}));
  Slot doubted = 0;
  EXPECT_EQ(ParseSkipRequest(block->requests[3], &doubted), kTicksOfLastKept + 5);
  EXPECT_EQ(doubted, 3U);
  EXPECT_EQ(FindSkipTarget(*block), kTicksOfLastKept + 5);
  EXPECT_EQ(FindSkipTarget(*LastKept()), std::nullopt);
}

TEST(ClosingOptions, NamesNoKeysInAChainWithoutSigners) {
  EXPECT_EQ(
      SealClosingBlock(*LastKept(), OfTheSameNodes(0), kLastKept + 1).value()->requests.size(), 3U);
}

TEST(ClosingOptions, KnownAddressesBringTheFirstTableAndTheFloor) {
  ClosingOptions closing = OfTheSameNodes(2);
  closing.nodes[0].address.host = "one";
  const BlockPtr block = SealClosingBlock(*LastKept(), closing, kLastKept + 1).value();
  EXPECT_EQ(ParseVersionRequest(block->requests[0]), kFloorVersion);
  EXPECT_EQ(MembersAfter(closing.members, *block).Find(1)->address.host, "one");
}

TEST(ClosingOptions, OtherNodesOpenTheGateAndTakeThePlaceOfAllSigners) {
  ClosingOptions closing = OfTheSameNodes(2);
  closing.nodes = {{.id = 2}, {.id = 5, .address = {"five", 1, 2}}};
  closing.keys = {{2, {12, {{3, 4}}}}, {5, {15, {{1, 2}}}}};
  const BlockPtr block = SealClosingBlock(*LastKept(), closing, kLastKept + 1).value();
  ASSERT_EQ(block->requests.size(), 5U);
  EXPECT_EQ(ParseVersionRequest(block->requests[0]), kFloorVersion);
  const Members after = MembersAfter(closing.members, *block);
  EXPECT_EQ(after.changed_slot, 8U);
  EXPECT_FALSE(after.change_pending);
  EXPECT_EQ(after.entries, (std::vector<Member>{{2, MemberRole::kVoter, 12, 0},
                                                {5, MemberRole::kVoter, 15, 8, {"five", 1, 2}}}));
  ASSERT_NE(after.FindRemoval(1), nullptr);
  const std::string& list = block->requests[3].value;
  EXPECT_TRUE(IsRecovery(closing.signers, list));
  EXPECT_EQ(SignersAfter(closing.signers, 8, list)->signers, closing.keys);
}

TEST(ClosingOptions, ATableGetsNewAddressesAndEndsAnOpenChange) {
  ClosingOptions closing = OfTheSameNodes(2);
  closing.version = kFourthVersion;
  closing.members.entries.push_back({.id = 3, .role = MemberRole::kLearner, .added_slot = 4});
  closing.members.changed_slot = closing.members.voters_changed_slot = 6;
  closing.members.change_pending = true;
  closing.nodes = closing.members.entries;
  closing.nodes[0].address.host = "moved";
  closing.keys[3] = {13, {{9, 10}}};
  const BlockPtr block = SealClosingBlock(*LastKept(), closing, kLastKept + 1).value();
  const Members after = MembersAfter(closing.members, *block);
  EXPECT_FALSE(after.change_pending);
  EXPECT_EQ(after.entries, (std::vector<Member>{{1, MemberRole::kVoter, 11, 0, {"moved"}},
                                                {2, MemberRole::kVoter, 12, 0},
                                                {3, MemberRole::kLearner, 0, 4}}));
  // The signers stay the same nodes, so older verifiers read the list.
  EXPECT_EQ(DecodeSigners(block->requests[3].value).value(), (SignerList{2, NewNodes()}));
}

TEST(ClosingOptions, RefusesAClockThatCouldRepeatRevisionsOrExceedJson) {
  ClosingOptions closing = OfTheSameNodes(2);
  closing.highest_revision = kTicksOfLastKept;
  for (const Micros wall : {kSecond, kLastKept - 9 * kSecond, kLastKept, Micros{1} << 53}) {
    const Result<BlockPtr> block = SealClosingBlock(*LastKept(), closing, wall);
    EXPECT_EQ(block.status().code(), Code::kUsage);
    EXPECT_NE(block.status().message().find("Set the clock"), std::string::npos);
  }
}

TEST(ClosingOptions, RevisionsHaveFourteenDigitsUntil2057AndLongerOnesNeverFall) {
  constexpr Micros kStartOf2057 = 2'745'532'800 * kSecond;
  EXPECT_EQ(std::to_string(RevisionFromClock(kStartOf2057, 1).value()).size(), 14U);
  EXPECT_EQ(RevisionFromClock(kLastKept, kLastKept - 1).value(), kLastKept);
  EXPECT_EQ(RevisionFromClock(kLastKept, kLastKept).status().code(), Code::kUsage);
  EXPECT_EQ(TimeOfRevision(kLastKept), kLastKept);
  EXPECT_EQ(RevisionFromClock(kRevisionEpoch - 1, 1).status().code(), Code::kUsage);
}

TEST(ClosingOptions, ABumpedRevisionMustFitJsonAndNeedsSigners) {
  ClosingOptions closing = OfTheSameNodes(2);
  const auto seal = [&closing] { return SealClosingBlock(*LastKept(), closing, kLastKept + 50); };
  closing.highest_revision = 7;
  closing.bump = Revision{1} << 52;
  EXPECT_EQ(seal().status().code(), Code::kUsage);
  closing.bump = 1000;
  EXPECT_EQ(FindSkipTarget(*seal().value()), 1007U);
  EXPECT_EQ(seal().value()->header.time, kLastKept + 50);
  closing.signers = {};
  EXPECT_EQ(seal().status().code(), Code::kUsage);
}

constexpr Micros kOneDay = 86'400 * kSecond;

TEST(ClosingOptions, AChainInTheFutureIsClosedWithRevisionsFromTheClock) {
  const Micros wall = kLastKept - kOneDay;
  const BlockPtr block = SealClosingBlock(*LastKept(), OfTheSameNodes(2), wall).value();
  EXPECT_EQ(block->header.time, kLastKept + 1);
  EXPECT_EQ(TimeOfRevision(FindSkipTarget(*block).value()), wall);
}

}  // namespace
}  // namespace cairn::chain
