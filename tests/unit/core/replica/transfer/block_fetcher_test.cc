#include "core/replica/transfer/block_fetcher.h"

#include <gtest/gtest.h>

#include "unit/core/replica/one_core.h"

namespace cairn::replica {
namespace {

/// A node for tests of its learner alone.
struct Pupil {
  explicit Pupil(const OneCore::Made& made = OneCore::Made{}) : node(made) {}
  /// Lets a second pass; the peers repeat their heartbeat.
  void Pass(const paxos::Heartbeat& words) {
    node->now += kSecond;
    node.Hear(2, words);
    node.Hear(3, words);
  }

  OneCore node;
  Disks disks{node.core};
  int overruled = 0;
  BlockFetcher learner{node.core, disks, node.recovered, [this] { ++overruled; }};
};

TEST(LearnerTest, BlocksThatOthersHaveHadForAWhileAreFetchedAndLearned) {
  Pupil pupil;
  pupil.node.Hear(2, Words(5, 5));
  pupil.learner.Poll(false);
  EXPECT_TRUE(pupil.node.TakeSaid<paxos::Fetch>(2).empty()) << "they may be under way";
  pupil.Pass(Words(5, 5));
  pupil.learner.Poll(false);
  const auto asked = pupil.node.TakeSaid<paxos::Fetch>(2);
  ASSERT_EQ(asked.size(), 1U);
  EXPECT_EQ(asked[0].from, 4U);
  EXPECT_EQ(asked[0].last, 5U);
  EXPECT_TRUE(pupil.learner.busy());
  EXPECT_TRUE(pupil.learner.OnBlocks(2, {paxos::Part(paxos::Chain(5), 4, 5), 5}));
  EXPECT_EQ(pupil.node->log().decided(), 5U);
  EXPECT_FALSE(pupil.learner.busy());
}

TEST(LearnerTest, ARepairGetsTheUpperEndOfARangeThatExceedsAMessage) {
  Pupil pupil({.chain = paxos::Grow(paxos::Chain(3), 5, std::string(100'000, 'x')), .decided = 3});
  pupil.learner.OnFetch(2, {.from = 3, .last = 8, .by_hash = true});
  const auto blocks = pupil.node.TakeSaid<paxos::Blocks>(2).at(0).blocks;
  ASSERT_EQ(blocks.size(), 2U);
  EXPECT_EQ(blocks.back()->slot(), 8U);
}

TEST(LearnerTest, ALeaderAsksForNothing) {
  Pupil pupil;
  pupil.node.Lead();
  pupil.Pass(Words(5, 5));
  pupil.learner.Poll(true);
  EXPECT_FALSE(pupil.learner.busy());
  pupil.node->leader.reset();
  pupil.learner.Poll(true);
  EXPECT_TRUE(pupil.learner.busy());
}

TEST(LearnerTest, ADecidedBlockTakesThePlaceOfAnotherOneAndOverrulesThisNode) {
  const auto mine = paxos::Grow(paxos::Chain(3), 1, "mine");
  const auto theirs = paxos::Grow(paxos::Chain(3), 1, "theirs");
  Pupil pupil({.chain = mine, .decided = 3});
  EXPECT_TRUE(pupil.learner.OnBlocks(2, {{theirs[4]}, 4}));
  EXPECT_TRUE(pupil.node->log().Has(4, theirs[4]->hash));
  EXPECT_EQ(pupil.overruled, 1);
  Pupil agrees({.chain = theirs, .decided = 3});
  EXPECT_TRUE(agrees.learner.OnBlocks(2, {{theirs[4]}, 4}));
  EXPECT_EQ(agrees.overruled, 0);
}

TEST(LearnerTest, WithoutAnyRoomNothingIsLearned) {
  const auto chain = paxos::Chain(4);
  Pupil pupil;
  pupil.disks.SetSpace(DiskSpace::kExhausted);
  EXPECT_FALSE(pupil.learner.OnBlocks(2, {{chain[4]}, 4}));
  EXPECT_EQ(pupil.node->log().decided(), 3U);
  pupil.disks.SetSpace(DiskSpace::kAvailable);
  EXPECT_TRUE(pupil.learner.OnBlocks(2, {{chain[4]}, 4}));
}

TEST(LearnerTest, DecidedBlocksAreHandedOutFromMemoryAndOlderOnesLeftToTheDisk) {
  const auto chain = paxos::Chain(6);
  Pupil pupil({.chain = chain, .decided = 4});  // Blocks 4 to 6 are in memory.
  pupil.learner.OnFetch(2, {4, 9});
  const auto decided = pupil.node.TakeSaid<paxos::Blocks>(2);
  ASSERT_EQ(decided.size(), 1U);
  EXPECT_EQ(decided[0].blocks, paxos::Part(chain, 4, 4));
  pupil.learner.OnFetch(2, {5, 9});
  pupil.learner.OnFetch(2, {0, 9});
  EXPECT_TRUE(pupil.node.TakeSaid<paxos::Blocks>(2).empty());
  EXPECT_TRUE(pupil.node->effects.serve.empty());
  pupil.learner.OnFetch(2, {2, 9});
  ASSERT_EQ(pupil.node->effects.serve.size(), 1U);
  EXPECT_EQ(pupil.node->effects.serve[0].from, 2U);
  EXPECT_EQ(pupil.node->effects.serve[0].last, 4U);
}

TEST(LearnerTest, WhoKnowsABlockByItsHashGetsItDecidedOrNot) {
  const auto chain = paxos::Chain(6);
  Pupil pupil({.chain = chain, .decided = 4});
  pupil.learner.OnFetch(2, {5, 9, true});
  const auto blocks = pupil.node.TakeSaid<paxos::Blocks>(2);
  ASSERT_EQ(blocks.size(), 1U);
  EXPECT_EQ(blocks[0].blocks, paxos::Part(chain, 5, 6));
  EXPECT_TRUE(blocks[0].by_hash);
}

TEST(LearnerTest, ARepairGetsItsUpperEndEvenIfThatIsNotKnownAsDecided) {
  const auto chain = paxos::Chain(6);
  Pupil pupil({.chain = chain, .decided = 4});
  pupil.learner.OnFetch(2, {1, 6, true});
  const auto blocks = pupil.node.TakeSaid<paxos::Blocks>(2);
  ASSERT_EQ(blocks.size(), 1U);
  EXPECT_EQ(blocks[0].blocks.back(), chain[6]);
}

TEST(LearnerTest, ALostBlockIsAskedOfOneNodeAfterTheOtherUntilItIsBack) {
  const auto chain = paxos::Chain(3);
  Pupil pupil({.chain = chain, .decided = 3, .holes = {{1, 2, chain[2]->hash}}});
  EXPECT_EQ(pupil.learner.lost_blocks(), 2U);
  for (const NodeId asked : {2U, 3U, 2U}) {
    pupil.Pass(Words(3, 3));
    pupil.learner.RequestLostBlocks();
    pupil.learner.RequestLostBlocks();  // The peer has time to answer.
    const NodeId other = asked == 2 ? 3 : 2;
    const auto questions = pupil.node.TakeSaid<paxos::Fetch>(asked);
    ASSERT_EQ(questions.size(), 1U) << asked;
    EXPECT_TRUE(questions[0].by_hash && questions[0].from == 1 && questions[0].last == 2);
    EXPECT_TRUE(pupil.node.TakeSaid<paxos::Fetch>(other).empty());
  }
  EXPECT_FALSE(pupil.learner.OnBlocks(2, {paxos::Part(chain, 1, 2), 3, true}));
  EXPECT_EQ(pupil.learner.TakeRepaired(), paxos::Part(chain, 1, 2));
  EXPECT_EQ(pupil.learner.lost_blocks(), 0U);
  EXPECT_FALSE(pupil.learner.has_repaired() || pupil.learner.busy());
}

}  // namespace
}  // namespace cairn::replica
