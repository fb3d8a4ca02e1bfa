// A cluster forms once: a former member that has lost the chain does not help to form another one.

#include <gtest/gtest.h>

#include "unit/core/replica/one_node.h"

namespace cairn::replica {
namespace {

class FormingTest : public ::testing::Test {
 protected:
  static OneNode WithoutAChain(bool was_member) {
    return OneNode({.chain = {paxos::Genesis()}, .decided = 0, .was_member = was_member});
  }
  /// The message of a leader that has just proposed block 1, or has decided it.
  [[nodiscard]] paxos::AcceptSync BlockOne(Slot decided) const {
    const BlockPtr block = paxos::Forming(paxos::Roster(3));
    return {ballot_, decided, 1, block->hash, {block}};
  }

  Ballot ballot_ = BallotOf(6, 2);
};

TEST_F(FormingTest, ANewNodeAcceptsTheFirstBlock) {
  OneNode node = WithoutAChain(false);
  node.Hear(2, BlockOne(0));
  node.Turns();
  EXPECT_EQ(node.Said<paxos::Accepted>(2).size(), 1U);
  EXPECT_EQ(node.Tip(), 1U);
}

// One false word about who a node is would cost it its vote, and a cluster of two all service.
TEST_F(FormingTest, TwoMessagesMustAgreeOnWhoANodeIs) {
  OneNode node = WithoutAChain(false);
  const Ballot ballot = node.Campaign();
  node.HearPromise(2, ballot);
  node.HearPromise(3, ballot);
  node.Turns();
  node.HearLife(2, 999, node.Peer(2));
  for (const NodeId peer : {2U, 3U}) {
    node.Hear(peer, paxos::Accepted{ballot, 0});
  }
  node->Tick(node.now(), node.now());
  node.Turns();
  EXPECT_EQ(node.Tip(), 0U) << "its heartbeat and its answer name different incarnations";
  node.Pass(10'000);
  EXPECT_EQ(node.Tip(), 1U);
  EXPECT_EQ(IncarnationsIn(*node->acceptor().log().At(1)).at(2), LifeOf(2));
}

TEST_F(FormingTest, AFormerMemberDoesNotAcceptTheFirstBlock) {
  OneNode node = WithoutAChain(true);
  node.Hear(2, BlockOne(0));
  node.Hear(2, paxos::Accept{ballot_, 0, paxos::Forming(paxos::Roster(3))});
  node.Turns();
  EXPECT_TRUE(node.Said<paxos::Accepted>().empty());
  EXPECT_EQ(node.Tip(), 0U);
  EXPECT_NE(node->Report().words.find("was a member"), std::string::npos);
}

TEST_F(FormingTest, AFormerMemberLearnsTheChainOfAClusterThatHasFormed) {
  OneNode node = WithoutAChain(true);
  node.Hear(2, BlockOne(1));
  node.Turns();
  EXPECT_EQ(node.Tip(), 1U);
  EXPECT_EQ(node.Said<paxos::Accepted>(2).size(), 1U);
  EXPECT_EQ(node->Report().words.find("was a member"), std::string::npos);
}

TEST_F(FormingTest, AFormerMemberNeitherVotesNorStands) {
  OneNode node = WithoutAChain(true);
  EXPECT_FALSE(node->IsVoter());
  EXPECT_TRUE(node.Campaign().IsNone());
  node->Campaign();
  node.Hear(2, paxos::Prepare{BallotOf(9, 2), 0, {}, 0});
  node.Turns();
  EXPECT_TRUE(node.Said<paxos::Prepare>().empty());
  EXPECT_TRUE(node.Said<paxos::Promise>().empty());
  EXPECT_EQ(node->Report().role, api::NodeRole::kLearner);
}

}  // namespace
}  // namespace cairn::replica
