#include "node/faults/message_delayer.h"

#include <gtest/gtest.h>

#include "core/chain/block_format.h"

namespace cairn::node {
namespace {

constexpr Micros kSecondLate = 1'000'000;

StampedMessage Say(NodeId to, replica::Message message) {
  return {{to, std::move(message)}, {.run_id = 1, .commits = 5, .commits_at_start = 0}, {}};
}

paxos::Heartbeat Beat(Slot decided) {
  paxos::Heartbeat beat;
  beat.tip = decided + 1;
  beat.decided = decided;
  return beat;
}

/// The decided slot in the heartbeat when it is sent.
Slot SaysDecided(MessageDelayer* late, Slot decided) {
  late->Add(Say(2, Beat(decided)), 0);
  const std::vector<StampedMessage> due = late->TakeDue(0);
  EXPECT_EQ(due.size(), 1U);
  return std::get<paxos::Heartbeat>(due.at(0).message.message).decided;
}

TEST(LateMessagesTest, ADelayedMessageLeavesAsItWasSaidWhenItsTimeHasCome) {
  MessageDelayer late;
  late.Delay(2, kSecondLate);
  late.Add(Say(2, paxos::Accepted{{}, 7}), 10);
  late.Add(Say(3, paxos::Accepted{{}, 8}), 10);
  const std::vector<StampedMessage> at_once = late.TakeDue(10);
  ASSERT_EQ(at_once.size(), 1U);
  EXPECT_EQ(at_once[0].message.to, 3U);
  EXPECT_TRUE(late.TakeDue(kSecondLate + 9).empty());
  const std::vector<StampedMessage> later = late.TakeDue(kSecondLate + 10);
  ASSERT_EQ(later.size(), 1U);
  EXPECT_EQ(std::get<paxos::Accepted>(later[0].message.message).tip, 7U);
  EXPECT_EQ(later[0].stamp.commits, 5U);
}

TEST(LateMessagesTest, AShorterDelayOvertakesNothing) {
  MessageDelayer late;
  late.Delay(2, kSecondLate);
  late.Add(Say(2, paxos::Accepted{{}, 1}), 0);
  late.Delay(2, 0);
  EXPECT_FALSE(late.IsIdle());
  late.Add(Say(2, paxos::Accepted{{}, 2}), 1);
  const std::vector<StampedMessage> due = late.TakeDue(1);
  ASSERT_EQ(due.size(), 2U);
  EXPECT_EQ(std::get<paxos::Accepted>(due[0].message.message).tip, 1U);
  EXPECT_EQ(std::get<paxos::Accepted>(due[1].message.message).tip, 2U);
  EXPECT_TRUE(late.IsIdle());
}

TEST(LateMessagesTest, AHeldKindWaitsForTheReleaseAndNothingElseDoes) {
  MessageDelayer late;
  late.Hold(HeldKind::kAccepted);
  late.Hold(HeldKind::kPromise);
  late.Add(Say(2, paxos::Accepted{{}, 7}), 0);
  late.Add(Say(2, paxos::Promise{}), 0);
  late.Add(Say(2, Beat(3)), 0);
  ASSERT_EQ(late.TakeDue(60 * kSecondLate).size(), 1U);
  EXPECT_EQ(late.num_held(), 2U);
  late.Release();
  EXPECT_FALSE(late.IsIdle());
  EXPECT_EQ(late.TakeDue(60 * kSecondLate).size(), 2U);
  EXPECT_TRUE(late.IsIdle());
}

TEST(LateMessagesTest, HeldDecisionsAreNotToldBeforeTheRelease) {
  MessageDelayer late;
  late.Hold(HeldKind::kDecided);
  EXPECT_EQ(SaysDecided(&late, 10), 10U);
  EXPECT_EQ(SaysDecided(&late, 12), 10U);
  const BlockPtr genesis = chain::MakeGenesis({"test", {1, 2, 3}, 100});
  const BlockPtr old = chain::Seal(10, genesis->hash, 1, {});
  const BlockPtr news = chain::Seal(11, old->hash, 1, {});
  late.Add(Say(2, paxos::Blocks{{old}, 12, false}), 0);
  late.Add(Say(2, paxos::Blocks{{old, news}, 12, false}), 0);
  const std::vector<StampedMessage> due = late.TakeDue(0);
  ASSERT_EQ(due.size(), 1U);
  EXPECT_EQ(std::get<paxos::Blocks>(due[0].message.message).decided, 10U);
  late.Release();
  EXPECT_EQ(late.TakeDue(0).size(), 1U);
  EXPECT_EQ(SaysDecided(&late, 13), 13U);
}

TEST(LateMessagesTest, NoMoreDecisionsAreHeldThanOthersCanBear) {
  MessageDelayer late;
  late.Hold(HeldKind::kDecided);
  EXPECT_EQ(SaysDecided(&late, 1), 1U);
  EXPECT_EQ(SaysDecided(&late, 1'000), 1'000 - MessageDelayer::kMaxHeldDecisions);
}

TEST(LateMessagesTest, BeyondTheBoundTheOldestIsDropped) {
  MessageDelayer late;
  late.Hold(HeldKind::kAccepted);
  for (Slot tip = 0; tip < MessageDelayer::kMaxMessages + 3; ++tip) {
    late.Add(Say(2, paxos::Accepted{{}, tip}), 0);
  }
  EXPECT_EQ(late.dropped(), 3U);
  late.Release();
  const std::vector<StampedMessage> due = late.TakeDue(0);
  ASSERT_EQ(due.size(), MessageDelayer::kMaxMessages);
  EXPECT_EQ(std::get<paxos::Accepted>(due[0].message.message).tip, 3U);

  replica::ForwardWrite large;
  large.request.value.resize(MessageDelayer::kMaxBytes / 4);
  late.Delay(2, kSecondLate);
  for (int i = 0; i < 5; ++i) {
    late.Add(Say(2, large), 0);
  }
  EXPECT_EQ(late.TakeDue(kSecondLate).size(), 3U);
}

}  // namespace
}  // namespace cairn::node
