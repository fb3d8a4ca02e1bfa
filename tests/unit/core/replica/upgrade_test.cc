#include "core/replica/upgrade.h"

#include <gtest/gtest.h>

#include "base/common/limits.h"
#include "unit/core/replica/one_node.h"

namespace cairn::replica {
namespace {

class GateTest : public ::testing::Test {
 protected:
  static Request LargePut(Sequence sequence) {
    return PutOf(7, sequence, "key", std::string(kMaxValueBytesAtFirst + 1, 'v'));
  }
  static bool Says(const LocalAnswer& given, std::string_view words) {
    return given.answer.message.find(words) != std::string::npos;
  }

  void LeadNewPrograms() {
    node_.Peer(2).speaks = node_.Peer(3).speaks = kSecondVersion;
    ballot_ = node_.Lead();
  }
  /// Asks for version 2, and lets node 2 confirm the leader.
  void Upgrade(std::uint32_t without = 0) {
    node_->Manage(++token_, {.kind = api::ManageCall::Kind::kUpgrade,
                             .version = kSecondVersion,
                             .skipped_nodes = without});
    node_.Pass(20'000);
    node_.Hear(2, paxos::ProbeAck{ballot_, node_.Said<paxos::Probe>().back().number});
    node_.Turns();
  }

  OneNode node_;
  Ballot ballot_;
  Token token_ = 100;
};

/// Node 1 of three, with the floor of a real node.
class FloorAtANodeTest : public ::testing::Test {
 protected:
  OneNode& Make(OneNode::Made made = {}) {
    made.floor = kFloorVersion;
    OneNode& node = node_.emplace(std::move(made));
    node.Peer(2).speaks = node.Peer(3).speaks = kFloorVersion;
    node->SetListed(paxos::VotersAs({1, 2, 3, 4}));
    return node;
  }

 private:
  std::optional<OneNode> node_;
};

TEST_F(FloorAtANodeTest, AClusterFormsAtTheFloorAlthoughAPeerWantsLess) {
  OneNode& node = Make({.chain = {paxos::Genesis()}, .decided = 0});
  node.Peer(3).version = kFourthVersion;
  AcceptAll(node, node.Lead());
  EXPECT_EQ(node.machine().version(), kFloorVersion);
  EXPECT_EQ(node.machine().members(),
            (Members{.entries = paxos::VotersAs({1, 2, 3}), .changed_slot = 1}));
}

TEST_F(FloorAtANodeTest, AFileThatLacksAMemberDoesNotStopTheRaise) {
  OneNode& node = Make();
  node->SetListed(paxos::VotersAs({1, 2}));
  const Ballot ballot = node.Lead();
  node.Pass(100'000);
  EXPECT_EQ(node.Tip(), 2U) << "the raise is sealed once";
  AcceptAll(node, ballot);
  EXPECT_EQ(node.machine().version(), kFloorVersion);
  EXPECT_TRUE(node.machine().members().IsVoter(3, LifeOf(3)));
}

TEST_F(FloorAtANodeTest, WritesAndOrdersWaitForTheRaiseAndReadsDoNot) {
  // The raise waits until this adopted readmission is applied.
  std::vector<BlockPtr> chain = paxos::Chain(1);
  chain.push_back(chain::Seal(2, chain[1]->hash, 2000, {MakeReadmitRequest(3, LifeOf(3))}));
  OneNode& node = Make({.chain = chain});
  const Ballot ballot = node.Campaign();
  node.HearPromise(2, ballot);
  node.Pass(10'000);
  ASSERT_TRUE(node->leading());
  node->Submit(1, PutOf(7, 1, "key", std::string(kMaxValueBytesAtFirst + 1, 'v')));
  node.Pass(20'000);
  EXPECT_EQ(node.Tip(), 2U);
  EXPECT_TRUE(node.answers.empty());

  AcceptAll(node, ballot);
  node.Pass(20'000);
  ASSERT_EQ(node.Tip(), 4U);
  EXPECT_EQ(RequiredVersion(*node->acceptor().log().At(3)), kFloorVersion);
  node->Read(2, "key");
  node->Manage(
      3, {.kind = api::ManageCall::Kind::kAdd, .node = 4, .address = paxos::EntryAs(4).address});
  node.Turns();
  node.Hear(2, paxos::ProbeAck{ballot, node.Said<paxos::Probe>().back().number});
  node.Turns();
  ASSERT_EQ(node.answers.size(), 1U);
  EXPECT_EQ(node.answers[0].answer.code, Code::kNotFound);

  AcceptAll(node, ballot);
  AcceptAll(node, ballot);
  ASSERT_EQ(node.answers.size(), 3U);
  EXPECT_EQ(node.answers[1].answer.code, Code::kOk);
  EXPECT_EQ(node.answers[2].answer.code, Code::kOk);
}

TEST_F(FloorAtANodeTest, APeerBelowTheFloorIsIgnoredAndReportedUntilItRestarts) {
  OneNode& node = Make();
  node.Peer(2).speaks = kFourthVersion;
  node.Lose(3);
  node.Pass(3 * kSecond);
  EXPECT_FALSE(node->Hears(2));
  const std::vector<RejectedSender> reported = node->fencing().TakeRejections();
  ASSERT_EQ(reported.size(), 1U);
  EXPECT_EQ(reported[0].kind, RejectedSender::Kind::kOldRelease);

  const paxos::Prepare prepare{BallotOf(9, 2), 1, BallotOf(5, 3), 1};
  node.Hear(2, prepare);
  node.Turns();
  EXPECT_TRUE(node.Said<paxos::Promise>().empty());
  node->Step({2, LifeOf(2), prepare, {.run_id = 77}});
  node.Turns();
  EXPECT_EQ(node.Said<paxos::Promise>().size(), 1U);
}

TEST_F(GateTest, AboveTheFloorNewReleasesAloneRaiseNoVersion) {
  LeadNewPrograms();
  node_.Pass(kSecond);
  EXPECT_EQ(node_.Tip(), 1U);
  EXPECT_EQ(node_->Report().version, kFirstVersion);
  EXPECT_EQ(node_->Report().all_speak, kSecondVersion);
}

TEST_F(GateTest, AnUpgradeIsAnsweredOnceItIsAppliedAndSealedOnlyOnce) {
  LeadNewPrograms();
  Upgrade();
  Upgrade();
  EXPECT_EQ(node_.Tip(), 2U);
  EXPECT_TRUE(node_.answers.empty());
  ASSERT_EQ(node_.writes.size(), 1U);
  EXPECT_EQ(HeadVersionAfter(node_.writes[0], kFirstVersion), kSecondVersion);
  AcceptAll(node_, ballot_);
  Upgrade();
  EXPECT_EQ(node_.Tip(), 2U);
  ASSERT_EQ(node_.answers.size(), 3U);
  for (const LocalAnswer& given : node_.answers) {
    EXPECT_EQ(given.answer.code, Code::kOk);
    EXPECT_EQ(given.answer.slot, 2U);
  }
  EXPECT_EQ(node_.machine().version(), kSecondVersion);
}

TEST_F(GateTest, AnOlderProgramStopsAnUpgradeEvenIfItIsLeftOut) {
  node_.Peer(2).speaks = kSecondVersion;
  ballot_ = node_.Lead();
  Upgrade(1U << 3);
  ASSERT_EQ(node_.answers.size(), 1U);
  EXPECT_EQ(node_.answers[0].answer.code, Code::kUsage);
  EXPECT_TRUE(Says(node_.answers[0], "node 3 runs a release that is too old"));
  EXPECT_EQ(node_.Tip(), 1U);
}

TEST_F(GateTest, ASilentNodeStopsAnUpgradeUnlessItIsLeftOut) {
  LeadNewPrograms();
  node_.Lose(3);
  node_.Pass(2 * kSecond);
  Upgrade();
  ASSERT_EQ(node_.answers.size(), 1U);
  EXPECT_EQ(node_.answers[0].answer.code, Code::kUnavailable);
  EXPECT_TRUE(Says(node_.answers[0], "--without 3"));
  EXPECT_EQ(node_.answers[0].answer.reason, Reason::kUpgradeRefused);
  EXPECT_EQ(node_.Tip(), 1U);
  Upgrade(1U << 3);
  EXPECT_EQ(node_.Tip(), 2U);
}

TEST_F(GateTest, ALargeValueReachesABlockOnlyBehindTheGate) {
  LeadNewPrograms();
  node_->Submit(1, LargePut(1));
  node_.Pass(10'000);
  ASSERT_EQ(node_.answers.size(), 1U);
  EXPECT_EQ(node_.answers[0].answer.code, Code::kUsage);
  EXPECT_TRUE(Says(node_.answers[0], "needs cluster version 2"));
  EXPECT_EQ(node_.answers[0].answer.reason, Reason::kNeedsVersion);
  EXPECT_EQ(node_.Tip(), 1U);
  Upgrade();
  node_->Submit(2, LargePut(2));
  node_.Pass(10'000);
  AcceptAll(node_, ballot_);
  EXPECT_EQ(node_.machine().store().GetLatest("key").value().value.size(),
            kMaxValueBytesAtFirst + 1);
}

TEST_F(GateTest, OutcomesFollowTheVersionAtTheirPlace) {
  kv::MemoryTable table;
  kv::StateMachine machine(&table, 100);
  const std::vector<kv::Outcome> outcomes = machine.Apply(
      *chain::Seal(1, {}, 0, {LargePut(1), MakeVersionRequest(kSecondVersion), LargePut(2)}));
  EXPECT_EQ(outcomes[0].code, Code::kUsage);
  EXPECT_EQ(outcomes[2].code, Code::kOk);
  EXPECT_EQ(outcomes[2].revision, 2U);
}

TEST_F(GateTest, ANodeTakesNoBlockOfALaterVersionAndSaysWhy) {
  const Ballot ballot = node_.Follow(2);
  node_.Forget();
  const Hash parent = node_->acceptor().log().tip_hash();
  node_.Hear(
      2, paxos::Accept{ballot, 1,
                       chain::Seal(2, parent, kSecond, {MakeVersionRequest(kNewestVersion + 1)})});
  node_.Peer(2).version = kNewestVersion + 1;
  node_.Pass(10'000);
  EXPECT_EQ(node_.Tip(), 1U);
  EXPECT_TRUE(node_.writes.empty());
  EXPECT_NE(node_->Report().words.find("Start it with a newer release"), std::string::npos);
}

}  // namespace
}  // namespace cairn::replica
