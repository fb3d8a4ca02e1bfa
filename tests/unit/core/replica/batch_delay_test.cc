#include "core/replica/batch_delay.h"

#include <gtest/gtest.h>

#include "unit/core/replica/one_node.h"

namespace cairn::replica {
namespace {

constexpr Micros kLongest = 1'000;

TEST(BatchDelayTest, WaitsForAsManyAsWereUnderWay) {
  BatchDelay batch_delay;
  batch_delay.OnDecided(3);
  batch_delay.Advance(0);
  EXPECT_TRUE(batch_delay.ShouldWait(1));
  EXPECT_TRUE(batch_delay.ShouldWait(2));
  EXPECT_FALSE(batch_delay.ShouldWait(3));
}

TEST(BatchDelayTest, OneThatIsAloneWaitsForNobody) {
  BatchDelay batch_delay;
  batch_delay.OnDecided(1);
  batch_delay.Advance(0);
  EXPECT_FALSE(batch_delay.ShouldWait(1));
}

TEST(BatchDelayTest, ABlockThatIsLargeEnoughWaitsForNobody) {
  BatchDelay batch_delay;
  batch_delay.OnDecided(100'000);
  batch_delay.Advance(0);
  EXPECT_FALSE(batch_delay.ShouldWait(64));
}

// The disk may have taken long: the wait begins when the answers are sent.
TEST(BatchDelayTest, WaitsNotLongFromTheTurnAfterTheDecisionOn) {
  BatchDelay batch_delay;
  batch_delay.Advance(0);
  batch_delay.OnDecided(2);
  batch_delay.Advance(50'000);
  batch_delay.Advance(50'000 + kLongest - 1);
  EXPECT_TRUE(batch_delay.ShouldWait(1));
  batch_delay.Advance(50'000 + kLongest);
  EXPECT_FALSE(batch_delay.ShouldWait(1));
}

// Three clients, two of which never come back.
TEST(BatchDelayTest, TriesEverMoreRarelyWhileItIsInVain) {
  BatchDelay batch_delay;
  std::vector<int> tries;
  Micros now = 0;
  for (int decision = 0; decision < 1'000; ++decision) {
    batch_delay.OnDecided(3);
    batch_delay.Advance(now);
    if (batch_delay.ShouldWait(1)) {
      tries.push_back(decision);
    }
    batch_delay.Advance(now += kLongest);
    batch_delay.OnSeal(1);
  }
  EXPECT_EQ(tries, (std::vector<int>{0, 2, 6, 14, 30, 62, 126, 254, 510, 766}));
  // Once a wait has gathered half of them, every block waits again.
  for (int decision = 0; decision < 1'000; ++decision) {
    batch_delay.OnDecided(3);
    batch_delay.Advance(now += kLongest);
    batch_delay.OnSeal(2);
  }
  for (int decision = 0; decision < 3; ++decision) {
    batch_delay.OnDecided(3);
    batch_delay.Advance(now);
    EXPECT_TRUE(batch_delay.ShouldWait(1));
    batch_delay.OnSeal(2);
  }
}

/// Requests come one by one, `interval` apart, and each is decided before the next one comes. Returns
/// the number of blocks that hold them.
int BlocksOf(int requests, Micros interval) {
  BatchDelay batch_delay;
  int blocks = 0;
  std::size_t queued = 0;
  for (Micros now = 0; now < requests * interval; ++now) {
    batch_delay.Advance(now);
    queued += now % interval == 0 ? 1 : 0;
    if (queued > 0 && !batch_delay.ShouldWait(queued)) {
      batch_delay.OnSeal(queued);
      batch_delay.OnDecided(1);
      queued = 0;
      ++blocks;
    }
  }
  return blocks;
}

TEST(BatchDelayTest, RequestsThatComeOftenShareABlockAndRareOnesDoNotWait) {
  EXPECT_EQ(BlocksOf(1'000, kLongest), 1'000);
  EXPECT_LT(BlocksOf(1'000, kLongest / 4), 350);
}

// A client that gets its answer in a fraction of the wait, and only then asks again.
TEST(BatchDelayTest, ASingleFastClientHardlyWaits) {
  BatchDelay batch_delay;
  Micros now = 0;
  for (int request = 0; request < 10'000; ++request) {
    batch_delay.Advance(now += kLongest / 4);
    if (batch_delay.ShouldWait(1)) {
      batch_delay.Advance(now += kLongest);
    }
    batch_delay.OnSeal(1);
    batch_delay.OnDecided(1);
  }
  EXPECT_LT(now, 10'000 * kLongest / 4 * 11 / 10);
}

/// The node leads and decides the requests of two clients; one of the two sends again. Returns the
/// tip.
Slot OneOfTwoIsBack(OneNode& node) {
  const Ballot ballot = node.Lead();
  node->Submit(1, PutOf(7, 1));
  node->Submit(2, PutOf(8, 1));
  node.Turns();
  node.Hear(2, paxos::Accepted{ballot, node.Tip()});
  node.Turns();
  EXPECT_EQ(node.answers.size(), 2U);
  const Slot tip = node.Tip();
  node->Advance(node.now(), node.now());
  node->Submit(3, PutOf(7, 2));
  EXPECT_FALSE(node->HasWork());
  EXPECT_TRUE(node->IsBatching());
  node.Turns();
  EXPECT_EQ(node.Tip(), tip);
  return tip;
}

TEST(BatchDelayTest, ALeaderSealsWhenTheClientsThatItAnsweredAreBack) {
  OneNode node;
  const Slot tip = OneOfTwoIsBack(node);
  node->Submit(4, PutOf(8, 2));
  EXPECT_TRUE(node->HasWork());
  EXPECT_FALSE(node->IsBatching());
  node.Turns();
  EXPECT_EQ(node.Tip(), tip + 1);
  EXPECT_EQ(node.writes.back().blocks.back()->requests.size(), 2U);
}

TEST(BatchDelayTest, ALeaderSealsWhatItHasWhenTheyDoNotComeBack) {
  OneNode node;
  const Slot tip = OneOfTwoIsBack(node);
  node->Advance(node.now() + kLongest, node.now() + kLongest);
  EXPECT_TRUE(node->HasWork());
  node.Turns();
  EXPECT_EQ(node.Tip(), tip + 1);
}

}  // namespace
}  // namespace cairn::replica
