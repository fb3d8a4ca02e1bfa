#include "core/replica/core.h"

#include <gtest/gtest.h>

#include "unit/core/replica/one_core.h"

namespace cairn::replica {
namespace {

using Nodes = std::vector<NodeId>;

TEST(CoreTest, WhoIsNotHeardIsMissingAndWhoForgotHasNoVote) {
  OneCore node;
  node.HearLife(3, 77);
  EXPECT_EQ(node->MissingVoters(), Nodes{2});
  EXPECT_FALSE(node->HasConnectedQuorum());
  node.Hear(2);
  EXPECT_EQ(node->MissingVoters(), Nodes{});
  EXPECT_EQ(node->VotersToReadmit(), Nodes{3});
  EXPECT_TRUE(node->HasConnectedQuorum());
}

TEST(CoreTest, ItsGoalIsWhatTheNodesKnowThatAreLinkedWithIt) {
  OneCore node;
  EXPECT_EQ(node->MaxPeerDecided(), 0U);
  node.Hear(2, Words(9, 7));
  node->election.OnHeartbeat(3, LifeOf(3), Words(9, 9), node->now);  // It does not hear node 1.
  EXPECT_EQ(node->MaxPeerDecided(), 7U);
}

TEST(CoreTest, AMemberThatHasLostItsChainMustNotFormAnotherCluster) {
  OneCore fresh({.chain = paxos::Chain(0), .decided = 0});
  OneCore member({.chain = paxos::Chain(0), .decided = 0, .was_member = true});
  EXPECT_FALSE(fresh->MustNotForm());
  EXPECT_TRUE(member->MustNotForm());
  EXPECT_FALSE(OneCore({.was_member = true})->MustNotForm()) << "its chain is there";
}

TEST(CoreTest, WithoutABlockItIsBesideTheClusterOfThoseThatHaveSome) {
  OneCore node({.chain = paxos::Chain(0), .decided = 0});
  node.Hear(2);
  EXPECT_FALSE(node->MissedForming());
  node.Hear(2, Words(4, 4));
  EXPECT_TRUE(node->MissedForming());
}

TEST(CoreTest, BlockTimeIsTheTimeOfDayAndGoesOnSlowlyWhereTheChainIsAhead) {
  OneCore node;
  const std::uint64_t newest = node->log().tip_block().header.time;
  node->wall = newest + 500;
  EXPECT_EQ(node->BlockTime(), newest + 500);
  node->wall = newest - 1;
  node->last_block_at = node->now;
  EXPECT_EQ(node->BlockTime(), newest);
  node->now += 100;
  EXPECT_EQ(node->BlockTime(), newest + 50);
}

TEST(CoreTest, TheSeedAloneDecidesWhatIsDrawn) {
  OneCore one;
  OneCore same;
  std::vector<std::uint64_t> drawn;
  for (int i = 0; i < 100; ++i) {
    drawn.push_back(one->Random(10));
    EXPECT_LT(drawn.back(), 10U);
    EXPECT_EQ(same->Random(10), drawn.back());
  }
  EXPECT_NE(drawn, std::vector<std::uint64_t>(100, drawn.front()));
}

TEST(CoreTest, OnlyWhatIsSentEarlyLeavesBeforeTheWrite) {
  OneCore node;
  node->Send(2, paxos::Fetch{1, 1});
  node->SendEarly(3, paxos::Fetch{2, 2});
  ASSERT_EQ(node->effects.after_sync.size(), 1U);
  EXPECT_EQ(node->effects.after_sync[0].to, 2U);
  ASSERT_EQ(node->effects.before_sync.size(), 1U);
  EXPECT_EQ(node->effects.before_sync[0].to, 3U);
}

TEST(CoreDeathTest, StateAndLedgerStandWhereTheHeadSays) {
  OneCore node;
  const auto core_of = [&](const RecoveredState& recovered) {
    return Core(node->options, recovered, &node.machine, 0).now;
  };
  RecoveredState recovered = node.recovered;
  recovered.head.decided = 2;
  recovered.blocks = paxos::Part(paxos::Chain(3), 2, 3);
  EXPECT_DEATH(core_of(recovered), "the state is the chain up to what is known as decided");
  recovered = node.recovered;
  recovered.head.tip = 4;
  EXPECT_DEATH(core_of(recovered), "the blocks of a ledger end at its tip");
}

TEST(CoreDeathTest, ItHasTheIdOfANodeAndItsLimitsAreNotZero) {
  OneCore node;
  const auto core_of = [&](const Options& options) {
    return Core(options, node.recovered, &node.machine, 0).now;
  };
  Options options = node->options;
  options.self = 0;
  EXPECT_DEATH(core_of(options), "the id of a node");
  options = node->options;
  options.catch_up_blocks = 0;
  EXPECT_DEATH(core_of(options), "a limit of 0 is none");
}

}  // namespace
}  // namespace cairn::replica
