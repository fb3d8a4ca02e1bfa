// Handing over, message by message.

#include "core/replica/handover.h"

#include <gtest/gtest.h>

#include "unit/core/replica/one_node.h"

namespace cairn::replica {
namespace {

/// Node 1 of three.
class HandoverTest : public testing::Test {
 protected:
  HandoverTest() { node_.Peer(2).speaks = node_.Peer(3).speaks = kFloorVersion; }

  /// A client of the leader asks that `to` should lead, and a quorum confirms the leader.
  void AskToLead(NodeId to, Token token = 99) {
    node_->Manage(token, {.node = to});
    node_.Turns();
    const paxos::Probe probe = node_.Said<paxos::Probe>().back();
    node_.Hear(2, paxos::ProbeAck{probe.ballot, probe.number});
    node_.Turns();
  }
  /// The refusal of a handover to node 3.
  api::Answer Refusal() {
    node_.Pass(10'000);
    node_.Forget();
    AskToLead(3);
    EXPECT_TRUE(node_.Said<paxos::TakeOver>().empty());
    return node_.answers.at(0).answer;
  }

  OneNode node_;
};

TEST_F(HandoverTest, WaitsUntilTheTipIsDecidedAndTheSuccessorHasIt) {
  const Ballot ballot = node_.Lead();
  node_->Submit(1, PutOf(7, 1));
  AskToLead(3);
  const Slot tip = node_.Tip();
  node_->Submit(2, PutOf(7, 2));
  node_.Hear(2, paxos::Accepted{ballot, tip});
  node_.Pass(20'000);
  EXPECT_EQ(node_.Tip(), tip) << "it seals nothing";
  EXPECT_EQ(node_.answers.size(), 1U);
  EXPECT_TRUE(node_.Said<paxos::TakeOver>().empty());
  node_.Hear(3, paxos::Accepted{ballot, tip});
  node_.Turns();
  ASSERT_EQ(node_.Said<paxos::TakeOver>(3).size(), 1U);
  EXPECT_EQ(node_.Said<paxos::TakeOver>(3)[0].tip, tip);

  node_.Follow(3, ballot.round + 1);
  EXPECT_EQ(node_.Said<ForwardWrite>(3).size(), 1U);
  EXPECT_EQ(node_.Said<ForwardRead>(3).at(0).manage, api::ManageCall{.node = 3});
}

TEST_F(HandoverTest, GoesOnAfterHalfASecond) {
  node_.Lead();
  AskToLead(3);
  const Slot tip = node_.Tip();
  node_->Submit(1, PutOf(7, 1));
  node_.Pass(480'000);
  EXPECT_GT(node_.Said<paxos::TakeOver>(3).size(), 1U) << "one may be lost";
  EXPECT_EQ(node_.Tip(), tip);
  node_.Pass(40'000);
  EXPECT_EQ(node_.Tip(), tip + 1);
  ASSERT_EQ(node_.answers.size(), 1U);
  EXPECT_EQ(node_.answers[0].answer.code, Code::kOther);
}

TEST_F(HandoverTest, DoesNotStandAgainstItsSuccessor) {
  const Ballot ballot = node_.Lead();
  node_.Pass(kSecond);
  AskToLead(3);
  node_.Peer(3).promised = BallotOf(ballot.round + 1, 3);
  node_.Peer(3).satisfied = false;
  node_.Pass(50'000);
  EXPECT_TRUE(node_.Said<paxos::Prepare>().empty());
}

TEST_F(HandoverTest, RefusesANodeThatCannotLead) {
  node_.Lead();
  const paxos::Heartbeat fit = node_.Peer(3);
  node_.Peer(3).full = true;
  EXPECT_EQ(Refusal().message, "node 3 has a full disk");
  node_.Peer(3) = fit;
  node_.Peer(3).leaving = true;
  EXPECT_EQ(Refusal().message, "node 3 is stopping");
  node_.Peer(3) = fit;
  node_.Peer(3).heard = 0;
  EXPECT_EQ(Refusal().message, "node 3 is not connected to the leader");
  node_.Peer(3) = fit;
  node_.lives[3] = 4711;
  EXPECT_EQ(Refusal().message, "node 3 has no vote until a block readmits it");
  AskToLead(7, 100);
  EXPECT_EQ(node_.answers.back().answer.code, Code::kUsage);
}

TEST_F(HandoverTest, AFollowerStandsOnlyForThePresentOfferOfItsLeader) {
  const Ballot ballot = node_.Follow(3);
  node_.Hear(3, paxos::TakeOver{BallotOf(ballot.round - 1, 3), node_.Tip()});
  node_.Hear(3, paxos::TakeOver{ballot, node_.Tip() - 1});
  node_.Hear(2, paxos::TakeOver{ballot, node_.Tip()});
  node_->SetRoom(DiskSpace::kReserveOnly);
  node_.Hear(3, paxos::TakeOver{ballot, node_.Tip()});
  node_.Turns();
  EXPECT_TRUE(node_.Said<paxos::Prepare>().empty());
  node_->SetRoom(DiskSpace::kAvailable);
  for (int copy = 0; copy < 2; ++copy) {
    node_.Hear(3, paxos::TakeOver{ballot, node_.Tip()});
    node_.Turns();
  }
  EXPECT_EQ(node_.Said<paxos::Prepare>(2).size(), 1U);
}

TEST_F(HandoverTest, ANodeThatStopsNeverStands) {
  const Ballot ballot = node_.Follow(3);
  node_->Leave();
  EXPECT_TRUE(node_->HasLeft());
  EXPECT_TRUE(node_->Report().leaving);
  node_.Hear(3, paxos::TakeOver{ballot, node_.Tip()});
  node_.Lose(3);
  node_.Peer(2).satisfied = false;
  node_.Pass(2 * kSecond);
  EXPECT_TRUE(node_.Said<paxos::Prepare>().empty());
}

TEST_F(HandoverTest, ALeaderResignsIfItsSuccessorDoesNotTakeOver) {
  node_.Lead();
  node_->Leave();
  node_.Pass(kSecond);
  EXPECT_FALSE(node_->leading());
  EXPECT_FALSE(node_->HasLeft());
  const paxos::Heartbeat last = node_.Said<paxos::Heartbeat>(2).back();
  EXPECT_FALSE(last.leading || last.satisfied);
  EXPECT_EQ(last.heard, 0U) << "or the others would defer to its log";
}

TEST_F(HandoverTest, ALeaderThatStopsStaysInOfficeIfTheOthersAreNoQuorum) {
  node_.Lead();
  node_.Lose(3);
  node_.Pass(kSecond);
  node_->Leave();
  node_.Pass(20'000);
  EXPECT_TRUE(node_->leading());
  EXPECT_TRUE(node_->HasLeft());
}

}  // namespace
}  // namespace cairn::replica
