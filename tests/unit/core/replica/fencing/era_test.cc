#include "core/replica/fencing/era.h"

#include <gtest/gtest.h>

#include "unit/core/replica/one_node.h"

namespace cairn::replica {
namespace {

using EraVerdict = Era::Verdict;
constexpr Hash kRestored{{1}};
constexpr Hash kRestoredAgain{{2}};
constexpr Micros kListened = Era::kStartupWait;

Inbound BeatOfEra(const Hash& era, Slot tip, bool satisfied) {
  paxos::Heartbeat beat;
  beat.tip = beat.decided = tip;
  beat.satisfied = satisfied;
  beat.heard = 1U << 1;
  return {.from = 2, .incarnation = LifeOf(2), .message = beat, .era = era};
}

Inbound BlocksOfEra(const Hash& era) {
  return {.from = 2, .incarnation = LifeOf(2), .message = paxos::Blocks{}, .era = era};
}

TEST(Era, ANodeHeedsOnlyItsOwn) {
  for (const bool is_empty : {false, true}) {
    Era era(kRestored, 0);
    const auto judge = [&](const Inbound& inbound) {
      return era.Check(inbound, is_empty, true, kListened);
    };
    EXPECT_EQ(judge(BlocksOfEra(kRestored)), EraVerdict::kAccept);
    EXPECT_EQ(judge(BlocksOfEra(kRestoredAgain)), EraVerdict::kOtherEra);
    EXPECT_EQ(judge(BlocksOfEra({})), EraVerdict::kIgnore);
    EXPECT_EQ(judge(BeatOfEra({}, 9, true)), EraVerdict::kOtherEra);
    EXPECT_EQ(judge(BeatOfEra({}, 0, false)), EraVerdict::kIgnore);
    EXPECT_EQ(era.hash(), kRestored);
  }
  EXPECT_EQ(Era({}, 0).Check(BeatOfEra(kRestored, 9, true), false, true, 0), EraVerdict::kOtherEra);
}

TEST(Era, AnEmptyNodeTakesThatOfAPeerWithALeaderAtOnce) {
  Era era({}, 0);
  EXPECT_EQ(era.Check(BlocksOfEra({}), true, false, 0), EraVerdict::kIgnore);
  EXPECT_EQ(era.Check(BlocksOfEra({}), true, true, 0), EraVerdict::kAccept);
  EXPECT_EQ(era.Check(BeatOfEra(kRestored, 9, false), true, false, 0), EraVerdict::kIgnore);
  EXPECT_EQ(era.Check(BeatOfEra(kRestoredAgain, 9, true), true, false, 0), EraVerdict::kAdopted);
  EXPECT_EQ(era.hash(), kRestoredAgain);
}

TEST(Era, WithoutALeaderAnEmptyNodeWaitsAndThenPrefersARestoredPeer) {
  Era era({}, 0);
  EXPECT_EQ(era.Check(BlocksOfEra({}), true, false, kListened), EraVerdict::kAccept);
  EXPECT_EQ(era.Check(BeatOfEra(kRestored, 9, false), true, false, 0), EraVerdict::kIgnore);
  EXPECT_EQ(era.Check(BlocksOfEra({}), true, false, kListened), EraVerdict::kIgnore);
  EXPECT_EQ(era.Check(BeatOfEra(kRestored, 9, false), true, false, kListened),
            EraVerdict::kAdopted);
}

TEST(Era, AReplicaHasItRecordedOnceAndThenRefusesTheOldOne) {
  OneNode node({.chain = {paxos::Genesis()}, .decided = 0, .ballot = {}});
  node->Step(BeatOfEra(kRestored, 9, true));
  EXPECT_EQ(node->fencing().era(), kRestored);
  Effects effects = node.TakeEffects();
  EXPECT_EQ(effects.era, kRestored);
  node.Remember(effects);
  Inbound old = BeatOfEra({}, 20, true);
  old.from = 3;
  node->Step(old);
  EXPECT_EQ(node->fencing().LinkTo(3), api::LinkState::kOtherEra);
  EXPECT_EQ(node->Report().goal, 9U);
  EXPECT_EQ(node.TakeEffects().era, std::nullopt);
}

TEST(Era, HeartbeatsOfTheLostHistoryAreDroppedWhenAnEraIsTaken) {
  OneNode node({.chain = {paxos::Genesis()}, .decided = 0, .ballot = {}});
  node.Peer(3).tip = node.Peer(3).decided = 20;
  node.Pass(10'000);
  ASSERT_EQ(node->Report().goal, 20U);
  node->Step(BeatOfEra(kRestored, 9, true));
  EXPECT_EQ(node->Report().goal, 9U);
}

TEST(Era, BlocksOfTheLostHistoryThatWaitAreDroppedWhenAnEraIsTaken) {
  OneNode node({.chain = {paxos::Genesis()}, .decided = 0, .ballot = {}});
  node.Lose(3);
  node.Peer(2).tip = node.Peer(2).decided = 2000;
  node.Peer(2).satisfied = true;
  node.Pass(50'000);
  const std::vector<paxos::Fetch> asked = node.Said<paxos::Fetch>(2);
  ASSERT_GE(asked.size(), 2U);
  const std::vector<BlockPtr> lost = paxos::Chain(asked[1].last);
  const auto cut = lost.begin() + static_cast<std::ptrdiff_t>(asked[1].from);
  node.Hear(2, paxos::Blocks{{cut, lost.end()}, 2000});
  node->Step(BeatOfEra(kRestored, asked[1].from, true));
  Inbound restored = BlocksOfEra(kRestored);
  restored.message = paxos::Blocks{{lost.begin() + 1, cut}, asked[1].from};
  node->Step(restored);
  EXPECT_EQ(node->Report().decided, asked[0].last);
}

}  // namespace
}  // namespace cairn::replica
