#include "core/replica/thrifty_quorum.h"

#include <gtest/gtest.h>

#include "unit/core/replica/one_node.h"

namespace cairn::replica {
namespace {

TEST(ThriftyQuorumTest, AsksAllUntilEnoughHaveAnswered) {
  ThriftyQuorum prompt;
  prompt.Reset(2);
  prompt.OnAnswer(4);
  prompt.OnAnswer(4);
  EXPECT_TRUE(prompt.ShouldAsk(2));
  prompt.OnAnswer(3);
  prompt.OnAnswer(2);  // too late
  EXPECT_FALSE(prompt.ShouldAsk(2));
  EXPECT_TRUE(prompt.ShouldAsk(3));
  EXPECT_TRUE(prompt.ShouldAsk(4));
}

TEST(ThriftyQuorumTest, BeginsAnew) {
  ThriftyQuorum prompt;
  prompt.Reset(1);
  prompt.OnAnswer(3);
  prompt.Reset(1);
  EXPECT_TRUE(prompt.ShouldAsk(2));
  prompt.OnAnswer(2);
  EXPECT_FALSE(prompt.ShouldAsk(3));
}

std::vector<Slot> SlotsSent(const OneNode& node, NodeId to) {
  std::vector<Slot> slots;
  for (const paxos::Accept& accept : node.Said<paxos::Accept>(to)) {
    slots.push_back(accept.block->slot());
  }
  return slots;
}

/// The node leads, and node 2's vote decides the write of slot 2.
Ballot LeadsWithNodeTwo(OneNode& node) {
  const Ballot ballot = node.Lead();
  node->Submit(1, PutOf(7, 1));
  node.Turns();
  node.Hear(2, paxos::Accepted{ballot, 2});
  node.Turns();
  EXPECT_EQ(SlotsSent(node, 3), (std::vector<Slot>{2}));
  return ballot;
}

TEST(ThriftyQuorumTest, TheOthersGetAtATickWhatHasComeTogether) {
  OneNode node;
  const Ballot ballot = LeadsWithNodeTwo(node);
  for (Sequence i = 2; i <= 4; ++i) {
    node->Submit(i, PutOf(7, i));
    node.Turns();
    node.Hear(2, paxos::Accepted{ballot, node.Tip()});
    node.Turns();
  }
  EXPECT_EQ(node.Decided(), 5U);
  EXPECT_EQ(SlotsSent(node, 2), (std::vector<Slot>{2, 3, 4, 5}));
  EXPECT_EQ(SlotsSent(node, 3), (std::vector<Slot>{2}));
  node.Pass(10'000);
  EXPECT_EQ(SlotsSent(node, 3), (std::vector<Slot>{2, 3, 4, 5}));
  EXPECT_EQ(SlotsSent(node, 2), (std::vector<Slot>{2, 3, 4, 5}));
}

// Its clients wait for changes, and a quorum is served by others.
TEST(ThriftyQuorumTest, AWatchedFollowerHearsAtOnceWhatIsDecided) {
  OneNode node;
  const Ballot ballot = LeadsWithNodeTwo(node);
  node.Peer(3).watched = true;
  node.Pass(10'000);
  node.Hear(3, paxos::Accepted{ballot, node.Tip()});
  node->Submit(2, PutOf(7, 2));
  node.Turns();
  EXPECT_EQ(SlotsSent(node, 3), (std::vector<Slot>{2, 3}));
  node.Forget();
  node.Hear(2, paxos::Accepted{ballot, 3});
  node.Turns();
  ASSERT_EQ(node.Said<paxos::Heartbeat>(3).size(), 1U);
  EXPECT_EQ(node.Said<paxos::Heartbeat>(3)[0].decided, 3U);
  EXPECT_TRUE(node.Said<paxos::Heartbeat>(3)[0].behind_blocks);
  EXPECT_TRUE(node.Said<paxos::Heartbeat>(2).empty());
  node.Turns();
  EXPECT_EQ(node.Said<paxos::Heartbeat>(3).size(), 1U);
}

TEST(ThriftyQuorumTest, AFollowerThatForwardsAWriteHearsItsDecisionAtOnce) {
  OneNode node;
  const Ballot ballot = LeadsWithNodeTwo(node);
  node.Hear(3, paxos::Accepted{ballot, node.Tip()});
  node.Hear(3, ForwardWrite{1, PutOf(7, 2)});
  node.Turns();
  EXPECT_EQ(SlotsSent(node, 3), (std::vector<Slot>{2, 3}));
  node.Forget();
  node.Hear(2, paxos::Accepted{ballot, 3});
  node.Turns();
  ASSERT_EQ(node.Said<paxos::Heartbeat>(3).size(), 1U);
  EXPECT_EQ(node.Said<paxos::Heartbeat>(3)[0].decided, 3U);

  node.Pass(kWatchedAfterWrite);
  node->Submit(2, PutOf(7, 3));
  node.Turns();
  node.Forget();
  node.Hear(2, paxos::Accepted{ballot, 4});
  node.Turns();
  EXPECT_EQ(node.Decided(), 4U);
  EXPECT_TRUE(node.Said<paxos::Heartbeat>(3).empty()) << "the mark has expired";
}

TEST(ThriftyQuorumTest, AWatchedFollowerDoesNotWaitForTheNextBatch) {
  OneNode node;
  const Ballot ballot = LeadsWithNodeTwo(node);
  node.Peer(3).watched = true;
  node.Pass(10'000);
  node->Submit(2, PutOf(7, 2));
  node->Submit(3, PutOf(8, 1));
  node->Submit(4, PutOf(9, 1));
  node.Turns();
  const Slot first = node.Tip();
  node->Submit(5, PutOf(10, 1));
  node.Turns();
  node.Hear(2, paxos::Accepted{ballot, first});
  node.Turns();
  node->Advance(node.now(), node.now());
  node->Submit(6, PutOf(7, 3));
  node.Forget();
  node.Hear(2, paxos::Accepted{ballot, node.Tip()});
  ASSERT_TRUE(node->IsBatching());
  node.Turn();
  ASSERT_EQ(node.Said<paxos::Heartbeat>(3).size(), 1U);
  EXPECT_EQ(node.Said<paxos::Heartbeat>(3)[0].decided, node.Tip());
}

// R6: what a node says of its log is on its disk.
TEST(ThriftyQuorumTest, ANewLeaderTellsNothingBeforeItsLogIsDurable) {
  OneNode node;
  for (const NodeId id : {2U, 3U}) {
    node.Peer(id).watched = true;
  }
  const Ballot ballot = node.Campaign();
  node.HearPromise(2, ballot);
  const Effects effects = node.TakeEffects();
  EXPECT_EQ(effects.write.head.accepted, ballot);
  for (const Outbound& outbound : effects.before_sync) {
    EXPECT_FALSE(std::holds_alternative<paxos::Heartbeat>(outbound.message));
  }
}

// An answer that comes after the decision is one that nobody waited for.
TEST(ThriftyQuorumTest, AFollowerThatComesLateIsNotAskedFirst) {
  OneNode node;
  const Ballot ballot = LeadsWithNodeTwo(node);
  node.Pass(10'000);
  node.Hear(3, paxos::Accepted{ballot, 2});
  node->Submit(2, PutOf(7, 2));
  node.Turns();
  EXPECT_EQ(SlotsSent(node, 2), (std::vector<Slot>{2, 3}));
  EXPECT_EQ(SlotsSent(node, 3), (std::vector<Slot>{2, 3}));
}

TEST(ThriftyQuorumTest, ManyWritesGoToAllAtOnce) {
  OneNode node;
  LeadsWithNodeTwo(node);
  for (Token i = 2; i <= 70; ++i) {
    node->Submit(i, PutOf(i, 1));
  }
  node.Turns();
  EXPECT_EQ(SlotsSent(node, 3), (std::vector<Slot>{2, 3}));
}

TEST(ThriftyQuorumTest, ALargeBlockGoesToAllAtOnce) {
  OneNode node;
  LeadsWithNodeTwo(node);
  Request request = PutOf(7, 2);
  request.value = std::string(100'000, 'v');
  node->Submit(2, request);
  node.Turns();
  EXPECT_EQ(SlotsSent(node, 3), (std::vector<Slot>{2, 3}));
}

// R7: a node is readmitted once it has all decided blocks, so the leader sends it everything at
// once.
TEST(ThriftyQuorumTest, ANodeThatWaitsForItsReadmissionGetsEverythingAtOnce) {
  OneNode node;
  const Ballot ballot = node.Lead();
  node.lives[3] = 777;
  node.Pass(20'000);
  for (Sequence i = 1; i <= 3; ++i) {
    node->Submit(i, PutOf(7, i));
    node.Turns();
    node.Hear(2, paxos::Accepted{ballot, node.Tip()});
    node.Turns();
  }
  EXPECT_EQ(SlotsSent(node, 3), (std::vector<Slot>{2, 3, 4}));
}

/// The node leads, and node 2's answer confirms a read.
Ballot ReadsWithNodeTwo(OneNode& node) {
  const Ballot ballot = node.Lead();
  node->Read(1, "key");
  node.Turns();
  node.Hear(2, paxos::ProbeAck{ballot, node.Said<paxos::Probe>(2).at(0).number});
  node.Turns();
  EXPECT_EQ(node.answers.size(), 1U);
  node.Forget();
  return ballot;
}

// R9: a round that was sent to few nodes is not lost if one of them fails.
TEST(ThriftyQuorumTest, AProbeThatIsNotAnsweredGoesToAllAtATick) {
  OneNode node;
  const Ballot ballot = ReadsWithNodeTwo(node);
  node->Read(2, "key");
  node.Turns();
  EXPECT_EQ(node.Said<paxos::Probe>(2).size(), 1U);
  EXPECT_TRUE(node.Said<paxos::Probe>(3).empty());
  node.Pass(20'000);
  ASSERT_EQ(node.Said<paxos::Probe>(3).size(), 1U);
  node.Hear(3, paxos::ProbeAck{ballot, node.Said<paxos::Probe>(3)[0].number});
  node.Turns();
  EXPECT_EQ(node.answers.size(), 1U);
}

TEST(ThriftyQuorumTest, AProbeForManyReadsGoesToAllAtOnce) {
  OneNode node;
  ReadsWithNodeTwo(node);
  for (Token i = 2; i <= 70; ++i) {
    node->Read(i, "key");
  }
  node.Turns();
  EXPECT_EQ(node.Said<paxos::Probe>(3).size(), 1U);
}

}  // namespace
}  // namespace cairn::replica
