#include "core/replica/members/member_changes.h"

#include <gtest/gtest.h>

#include <memory>

#include "unit/core/replica/one_node.h"

namespace cairn::replica {
namespace {

/// Node 1 leads three voters at cluster version 4.
class MemberChangesTest : public ::testing::Test {
 protected:
  using Kind = api::ManageCall::Kind;
  using Why = api::ChangeRefusal;

  MemberChangesTest() { Lead({.chain = paxos::ChainWithTable()}); }

  void Lead(OneNode::Made made) {
    const std::size_t nodes = made.nodes;
    stage_ = std::make_unique<OneNode>(std::move(made));
    for (NodeId id = 2; id <= nodes; ++id) {
      node().Peer(id).speaks = node().Peer(id).version = kFourthVersion;
    }
    ballot_ = node().Lead();
  }
  OneNode& node() { return *stage_; }
  const Members& table() { return node()->members(); }
  const Members& proposed() { return node()->acceptor().log().MembersAt(node().Tip()); }

  /// Makes the call, and lets node 2 confirm the leader.
  void Ask(const api::ManageCall& call) {
    node().Forget();
    node()->Manage(++token_, call);
    node().Pass(20'000);
    for (const paxos::Probe& probe : node().Said<paxos::Probe>(2)) {
      node().Hear(2, paxos::ProbeAck{ballot_, probe.number});
    }
    node().Turns();
  }
  void Ask(Kind kind, NodeId id) {
    Ask({.kind = kind, .node = id, .address = paxos::EntryAs(id).address});
  }
  void Accept(std::initializer_list<NodeId> ids) {
    const Slot tip = node().Tip();
    for (const NodeId id : ids) {
      node().Hear(id, paxos::Accepted{ballot_, tip});
    }
    node().Turns();
  }
  /// The only answer since the last call.
  api::Answer Answer() {
    EXPECT_EQ(node().answers.size(), 1U);
    return node().answers.empty() ? api::Answer{Code::kOther, "none", 0, {}, 0}
                                  : node().answers[0].answer;
  }
  void Add(NodeId id, bool learner = false) {
    Ask({.kind = Kind::kAdd,
         .node = id,
         .address = paxos::EntryAs(id).address,
         .learner = learner});
    Accept({2, 3});
    ASSERT_EQ(Answer().code, Code::kOk);
  }

  std::unique_ptr<OneNode> stage_;
  Ballot ballot_;
  Token token_ = 100;
};

TEST_F(MemberChangesTest, ANewNodeVotesOnlyWhenItHasAllDecidedBlocks) {
  Add(4);
  EXPECT_EQ(Answer().slot, 2U);
  EXPECT_EQ(node()->contacts().peers.back().address.host, "db4");
  EXPECT_EQ(node()->ReportMembers().waits, "node 4 to run at db4:5001");
  node().Start(4, 2);
  node().Pass(100'000);
  node().Hear(4, paxos::Accepted{ballot_, 1});
  node().Pass(100'000);
  EXPECT_EQ(node().Tip(), 2U);
  Accept({4});
  EXPECT_TRUE(proposed().IsVoter(4, LifeOf(4)));
  Accept({4});
  EXPECT_FALSE(table().HasVoter(4)) << "its own vote does not admit it";
  Accept({2});
  EXPECT_TRUE(table().change_pending);
  EXPECT_EQ(node().Tip(), 4U);
  Accept({2});
  EXPECT_TRUE(table().change_pending) << "three of four close the change";
  Accept({4});
  EXPECT_FALSE(table().change_pending);
  EXPECT_EQ(node()->Report().voters, 4U);
  Ask({.kind = Kind::kAdd, .node = 4, .slot = 4, .address = paxos::EntryAs(4).address});
  node().Hear(3, paxos::ProbeAck{ballot_, node().Said<paxos::Probe>(2).back().number});
  node().Turns();
  EXPECT_EQ(Answer().value, "node 4 votes");
  EXPECT_EQ(node().Tip(), 4U);
}

TEST_F(MemberChangesTest, ANodeThatNeverComesBlocksNothing) {
  Add(4);
  Add(5, true);
  Ask({.kind = Kind::kUpdate, .node = 4, .address = paxos::EntryAs(8).address});
  Accept({2});
  EXPECT_EQ(Answer().value, "node 4 is at db8:5001");
  Ask(Kind::kRemove, 4);
  Accept({2});
  EXPECT_EQ(Answer().value, "node 4 may be switched off");
  EXPECT_EQ(node()->Report().missing, std::vector<NodeId>{});
}

TEST_F(MemberChangesTest, AVoterThatTheQuorumNeedsMovesOnlyAsTheLeadersFileSays) {
  node().Lose(3);
  node().Pass(2 * kSecond);
  Member moved = paxos::EntryAs(2);
  moved.address.peer_port = 5102;
  Ask({.kind = Kind::kUpdate, .node = 2, .address = moved.address});
  EXPECT_EQ(Answer().refusal, Why::kNoQuorumLeft);
  EXPECT_EQ(node().Tip(), 1U);
  node()->SetListed({moved});
  Ask({.kind = Kind::kUpdate, .node = 2, .address = moved.address});
  Accept({2});
  EXPECT_EQ(table().Find(2)->address, moved.address);
  Ask({.kind = Kind::kUpdate, .node = 3, .address = paxos::EntryAs(8).address});
  Accept({2});
  EXPECT_EQ(Answer().value, "node 3 is at db8:5001") << "the quorum does without node 3";
}

TEST_F(MemberChangesTest, ALearnerGetsBlocksAndItsVoteOnlyOnRequest) {
  Add(4, true);
  Ask({.kind = Kind::kPromote, .node = 4, .if_ready = true});
  EXPECT_EQ(Answer().refusal, Why::kBehind);
  node().Start(4, 2);
  node().Pass(20'000);
  node()->Submit(1, PutOf(7, 1));
  node().Pass(20'000);
  EXPECT_FALSE(node().Said<paxos::Accept>(4).empty());
  Accept({4});
  EXPECT_EQ(node().Decided(), 2U);
  Accept({2});
  node().Pass(100'000);
  EXPECT_EQ(node().Tip(), 3U);
  Ask(Kind::kPromote, 4);
  Accept({2, 4});  // It is joining.
  Accept({2, 4});  // It votes.
  EXPECT_TRUE(node().answers.empty());
  Accept({2, 4});
  EXPECT_EQ(Answer().value, "node 4 votes");
}

TEST_F(MemberChangesTest, WritesWaitAMomentForANodeThatIsJustBehind) {
  Add(4);
  node().Start(4, 2);
  node().Pass(20'000);
  node().Hear(4, paxos::Accepted{ballot_, 1});
  node().Turns();
  node()->Submit(1, PutOf(7, 1));
  node().Pass(20'000);
  EXPECT_EQ(node().Tip(), 2U);
  node().Pass(100'000);
  EXPECT_EQ(node().Tip(), 3U);
}

TEST_F(MemberChangesTest, WritesAlsoWaitForANodeThatStillFetchesTheLastBlocks) {
  std::vector<Member> all = paxos::VotersAs({1, 2, 3});
  all.push_back(paxos::EntryAs(4, MemberRole::kJoining));
  all.back().added_slot = 2;
  const auto chain = paxos::Grow(paxos::Regroup(paxos::ChainWithTable(), all), 598);
  const auto holds_for = [&](Slot fetched) {
    Lead({.chain = chain, .decided = 600});
    node().Start(4, 2);
    node().Peer(4).tip = node().Peer(4).decided = fetched;
    node().Pass(20'000);
    node()->Submit(1, PutOf(7000, 1));
    node().Pass(20'000);
    return node().Tip() == 600;
  };
  EXPECT_FALSE(holds_for(1)) << "it has not even reached its admission";
  EXPECT_TRUE(holds_for(200));
  node().Pass(100'000);
  EXPECT_EQ(node().Tip(), 601U);
  EXPECT_FALSE(proposed().HasVoter(4));
}

TEST_F(MemberChangesTest, ARemovalIsAnsweredWhenTheRestKnowsItAsDecided) {
  Ask(Kind::kRemove, 3);
  Accept({3});
  EXPECT_EQ(node().Decided(), 2U);
  EXPECT_EQ(node().Said<paxos::Accept>(2).back().decided, 2U);
  Accept({3});
  EXPECT_TRUE(node().answers.empty());
  EXPECT_EQ(node()->contacts().peers.size(), 2U);
  Ask(Kind::kAdd, 4);
  EXPECT_TRUE(node().answers.empty()) << "it waits for the block that is under way";
  Accept({2});
  ASSERT_EQ(node().answers.size(), 1U);
  EXPECT_EQ(node().answers[0].answer.slot, 2U);
  Accept({2});
  node().Forget();
  node().Pass(kSecond);
  EXPECT_TRUE(node().Said<paxos::Heartbeat>(3).empty());
  const std::vector<RejectedSender> strangers = node()->fencing().TakeRejections();
  ASSERT_EQ(strangers.size(), 1U);
  EXPECT_EQ(strangers[0].kind, RejectedSender::Kind::kRemoved);
  EXPECT_EQ(strangers[0].removed_at, 2U);
  Ask(Kind::kRemove, 3);
  EXPECT_EQ(Answer().code, Code::kOk);
}

TEST_F(MemberChangesTest, TheNextLeaderClosesAnOpenChange) {
  Lead({.chain = paxos::Regroup(paxos::ChainWithTable(), paxos::VotersAs({1, 2})), .decided = 2});
  EXPECT_EQ(node().Tip(), 3U);
  Accept({2});
  EXPECT_FALSE(table().change_pending);
}

TEST_F(MemberChangesTest, ARemovalThatWouldStopTheClusterIsRefused) {
  Ask(Kind::kRemove, 7);
  EXPECT_EQ(Answer().refusal, Why::kNoSuchMember);
  node().lives[3] = 777;
  Ask(Kind::kRemove, 2);
  EXPECT_EQ(Answer().refusal, Why::kReadmissionPending);
  node().Lose(3);
  node().Pass(2 * kSecond);
  Ask(Kind::kRemove, 2);
  EXPECT_EQ(Answer().refusal, Why::kNoQuorumLeft);
  EXPECT_EQ(node().Tip(), 1U);
  Lead({.chain = paxos::ChainWithTable({1}), .nodes = 1});
  Ask(Kind::kRemove, 1);
  EXPECT_EQ(Answer().refusal, Why::kLastVoter);
}

TEST_F(MemberChangesTest, ARemovalWaitsForAQuorumOfTheRestAndAsksForLostAnswers) {
  node()->Submit(1, PutOf(7, 1));
  node().Turns();
  Accept({3});
  Ask(Kind::kRemove, 3);
  EXPECT_EQ(node().Tip(), 2U);
  EXPECT_FALSE(node().Said<paxos::AcceptSync>(2).empty());
  Accept({2});
  EXPECT_EQ(proposed().Find(3), nullptr);
}

// L7.
TEST_F(MemberChangesTest, ALeaderChangesNoVoterBeforeItKnowsTheAgesOfLeases) {
  std::vector<BlockPtr> chain = paxos::ChainWithTable();
  const Request grant{7, 1, 1, 0, Op::kLease, {}, api::EncodeGrant({1, 100})};
  chain.push_back(chain::Seal(2, chain.back()->hash, 2000, {grant}));
  Lead({.chain = chain, .decided = 2});
  Ask(Kind::kRemove, 3);
  node().Pass(kSecond);
  EXPECT_EQ(node().Tip(), 2U);
  ASSERT_FALSE(node().Said<AskAges>(2).empty());
  const AskAges ask = node().Said<AskAges>(2).back();
  node().Hear(2, TellAges{ask.ballot, ask.number, {}, {}, {}});
  node().Pass(kSecond);
  EXPECT_EQ(proposed().Find(3), nullptr);
}

TEST_F(MemberChangesTest, ALeaderHandsOverInsteadOfRemovingItself) {
  Ask(Kind::kRemove, 1);
  EXPECT_EQ(node().Tip(), 1U);
  EXPECT_FALSE(node().Said<paxos::TakeOver>().empty());
}

TEST_F(MemberChangesTest, ALeaderStopsWhenTheRemovalThatItAdoptedIsDecided) {
  Lead({.chain = paxos::Regroup(paxos::ChainWithTable(), paxos::VotersAs({2, 3}))});
  EXPECT_FALSE(node()->leading());
  EXPECT_EQ(node()->removed(), 2U);
  EXPECT_EQ(node().Tip(), 2U);
}

TEST_F(MemberChangesTest, TheUpgradeBringsTheFirstTableFromTheLeadersFile) {
  Lead({});
  node()->SetListed(paxos::VotersAs({1, 2, 3, 4}));
  Ask({.kind = Kind::kUpgrade, .version = kFourthVersion});
  Accept({2});
  EXPECT_EQ(Answer().slot, 2U);
  EXPECT_EQ(node().machine().members(),
            (Members{.entries = paxos::VotersAs({1, 2, 3}), .changed_slot = 2}));
}

TEST_F(MemberChangesTest, AnUpgradeChecksAMemberThatIsBeingAdded) {
  node().Peer(2).speaks = node().Peer(3).speaks = kFifthVersion;
  node().Pass(100'000);
  Ask(Kind::kAdd, 4);
  Ask({.kind = Kind::kUpgrade, .version = kFifthVersion});
  Accept({2, 3});
  EXPECT_EQ(node().machine().version(), kFourthVersion);
  ASSERT_EQ(node().answers.size(), 2U);
  EXPECT_TRUE(node().answers.back().answer.message.starts_with("node 4 is not connected"));
}

}  // namespace
}  // namespace cairn::replica
