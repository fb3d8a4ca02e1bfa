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
  /// The requests of block 1, if peer 3 says this of itself.
  static std::vector<Request> Formed(ClusterVersion speaks, ClusterVersion forms) {
    OneNode node({.chain = {paxos::Genesis()}, .decided = 0});
    node.Peer(2).speaks = node.Peer(2).version = kSecondVersion;
    node.Peer(3).speaks = speaks;
    node.Peer(3).version = forms;
    node.Lead();
    return node->acceptor().log().At(1)->requests;
  }

  void LeadNewPrograms() {
    node_.Peer(2).speaks = node_.Peer(3).speaks = kSecondVersion;
    ballot_ = node_.Lead();
  }
  /// Asks for version 2, and lets node 2 confirm the leader.
  void Upgrade(std::uint32_t without = 0) {
    node_->Manage(
        ++token_,
        {.kind = api::ManageCall::Kind::kUpgrade, .version = kSecondVersion, .without = without});
    node_.Pass(20'000);
    node_.Hear(2, paxos::ProbeAck{ballot_, node_.Said<paxos::Probe>().back().number});
    node_.Turns();
  }

  OneNode node_;
  Ballot ballot_;
  Token token_ = 100;
};

TEST_F(GateTest, AClusterFormsAtTheVersionThatAllNodesWant) {
  const std::vector<Request> requests = Formed(kSecondVersion, kSecondVersion);
  ASSERT_EQ(requests.size(), 2U);
  EXPECT_EQ(requests[0].op, Op::kForm);
  EXPECT_EQ(VersionOf(requests[1]), kSecondVersion);
  EXPECT_EQ(Formed(kFirstVersion, kFirstVersion).size(), 1U);
  EXPECT_EQ(Formed(kSecondVersion, kFirstVersion).size(), 1U);
}

TEST_F(GateTest, AClusterThatFormsAtVersionFourHasItsTableInBlockOne) {
  for (const ClusterVersion third : {kThirdVersion, kFourthVersion}) {
    OneNode node({.chain = {paxos::Genesis()}, .decided = 0});
    node->SetListed(paxos::VotersAs({1, 2, 3, 4}));
    node.Peer(2).speaks = node.Peer(2).version = kFourthVersion;
    node.Peer(3).speaks = node.Peer(3).version = third;
    AcceptAll(node, node.Lead());
    EXPECT_EQ(node.machine().version(), third);
    const Members with_table{.all = paxos::VotersAs({1, 2, 3}), .changed = 1};
    EXPECT_EQ(node.machine().members(),
              third == kFourthVersion ? with_table : VotersOf(paxos::Roster(3)));
  }
}

TEST_F(GateTest, NewProgramsAloneRaiseNoVersion) {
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
      *chain::Seal(1, {}, 0, {LargePut(1), VersionRequest(kSecondVersion), LargePut(2)}));
  EXPECT_EQ(outcomes[0].code, Code::kUsage);
  EXPECT_EQ(outcomes[2].code, Code::kOk);
  EXPECT_EQ(outcomes[2].revision, 2U);
}

TEST_F(GateTest, ANodeTakesNoBlockOfALaterVersionAndSaysWhy) {
  const Ballot ballot = node_.Follow(2);
  node_.Forget();
  const Hash parent = node_->acceptor().log().tip_hash();
  node_.Hear(2,
             paxos::Accept{ballot, 1,
                           chain::Seal(2, parent, kSecond, {VersionRequest(kNewestVersion + 1)})});
  node_.Peer(2).version = kNewestVersion + 1;
  node_.Pass(10'000);
  EXPECT_EQ(node_.Tip(), 1U);
  EXPECT_TRUE(node_.writes.empty());
  EXPECT_NE(node_->Report().words.find("Start it with a newer release"), std::string::npos);
}

}  // namespace
}  // namespace cairn::replica
