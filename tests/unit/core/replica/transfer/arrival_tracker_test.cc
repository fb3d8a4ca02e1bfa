#include "core/replica/transfer/arrival_tracker.h"

#include <gtest/gtest.h>

#include "unit/core/replica/one_node.h"

namespace cairn::replica {
namespace {

/// Lets time pass while a message of the peer is arriving.
void PassArriving(OneNode& node, NodeId peer, Micros duration) {
  for (const Micros end = node.now() + duration; node.now() < end; node.Pass(10'000)) {
    node->transfer().OnMessageProgress(peer, node.now());
  }
}

/// The node has followed node 2 for a while, and now both peers have decided five blocks.
Ballot FallBehind(OneNode& node) {
  const Ballot ballot = node.Follow(2);
  node.Pass(kSecond);
  for (const NodeId peer : {2U, 3U}) {
    node.Peer(peer).tip = node.Peer(peer).decided = 5;
  }
  return ballot;
}

TEST(ArrivalsTest, BlocksThatAreArrivingAreNotRequestedAgainUntilTheyStop) {
  OneNode node;
  FallBehind(node);
  node.Pass(200'000);
  ASSERT_EQ(node.Said<paxos::Fetch>(3).size(), 1U);
  node.Forget();
  PassArriving(node, 3, 5 * kSecond);
  EXPECT_TRUE(node.Said<paxos::Fetch>().empty());
  EXPECT_TRUE(node.Said<paxos::Behind>().empty());
  node.Lose(3);
  node.Pass(paxos::Timing().election);
  EXPECT_EQ(node.Said<paxos::Fetch>(2).size(), 1U);
}

TEST(ArrivalsTest, APeerThatNeverFinishesIsLeft) {
  OneNode node;
  FallBehind(node);
  PassArriving(node, 3, ArrivalTracker::kMaxExtension + kSecond);
  EXPECT_FALSE(node.Said<paxos::Fetch>(2).empty());
}

TEST(ArrivalsTest, TheLeadersBlocksAreAwaitedUnlessTheyLeaveAGap) {
  OneNode node;
  const Ballot ballot = FallBehind(node);
  node.Pass(50'000);  // The heartbeats overtake the block.
  PassArriving(node, 2, 5 * kSecond);
  EXPECT_TRUE(node.Said<paxos::Fetch>().empty());
  node.Hear(2, paxos::Accept{ballot, 5, paxos::Chain(5)[5]});
  PassArriving(node, 2, 50'000);
  EXPECT_EQ(node.Said<paxos::Fetch>(3).size(), 1U);
}

TEST(ArrivalsTest, ALostBlockThatIsArrivingIsRequestedOnce) {
  const auto chain = paxos::Chain(5);
  OneNode node({.chain = chain, .decided = 5, .holes = {{3, 3, chain[3]->hash}}});
  node.Peer(2).tip = node.Peer(3).tip = 5;
  PassArriving(node, 2, 5 * kSecond);
  EXPECT_EQ(node.Said<paxos::Fetch>().size(), 1U);
}

TEST(ArrivalsTest, ALargeTipThatTheFollowerHasFetchedIsNotSentAgain) {
  OneNode node({.chain = paxos::Grow(paxos::Chain(2), 1, std::string(100'000, 'x')), .decided = 3});
  const Ballot ballot = node.Lead();
  node.Forget();
  node.Hear(3, paxos::Behind{ballot, ballot, 2, 3});
  node.Turns();
  EXPECT_TRUE(node.Said<paxos::Accept>(3).empty());
  const auto syncs = node.Said<paxos::AcceptSync>(3);
  ASSERT_EQ(syncs.size(), 1U);
  EXPECT_EQ(syncs[0].tip, 3U);
  EXPECT_TRUE(syncs[0].blocks.empty());
}

TEST(ArrivalsTest, ABehindThatMayHaveCrossedALargeSyncIsAnsweredWhenRepeated) {
  OneNode node({.chain = paxos::Grow(paxos::Chain(2), 1, std::string(100'000, 'x')), .decided = 3});
  const Ballot ballot = node.Lead();
  for (const std::size_t syncs : {0U, 1U}) {
    node.Forget();
    node.Hear(3, paxos::Behind{ballot, {}, 2, 2});
    node.Pass(paxos::Timing().election);
    EXPECT_EQ(node.Said<paxos::AcceptSync>(3).size(), syncs);
  }
}

}  // namespace
}  // namespace cairn::replica
