// When a leader seals kRetain, kCheckpoint and kPrune.

#include "core/replica/transfer/prune_planner.h"

#include "unit/core/replica/transfer/pruning_stage.h"

namespace cairn::replica {
namespace {

class PrunePlannerTest : public PruningStage {
 protected:
  void Order(Slot slot) { Manage({.kind = api::ManageCall::Kind::kPrune, .slot = slot}); }
  void Retain(const RetentionPolicy& policy) {
    Manage({.kind = api::ManageCall::Kind::kRetain, .policy = policy});
  }
  /// The node leads, and has applied a checkpoint at slot 2 that an admin has ordered.
  void LeadWithAnOrder() {
    Lead();
    Order(1);
    Settle();
    ASSERT_EQ(node().takes, std::vector<Slot>{2});
  }
  void FillAllDisks(bool with_reserves = true) {
    node()->SetRoom(DiskSpace::kReserveOnly);
    for (const NodeId id : {2U, 3U}) {
      node().Peer(id).full = true;
      node().Peer(id).reserve = with_reserves;
      node().Peer(id).tip = 100;
      node().Hear(id, node().Peer(id));
    }
  }
  const api::Answer& LastAnswer() { return node().answers.at(node().answers.size() - 1).answer; }
};

TEST_F(PrunePlannerTest, ByDefaultNoCheckpointIsEverDue) {
  Lead({.checkpoint_bytes = 1});
  Submit(Op::kPut, "k", "v");
  Compact(2);
  node().Pass(kSecond);
  EXPECT_EQ(node().Tip(), 3U);
  EXPECT_EQ(Waits(), "");
}

TEST_F(PrunePlannerTest, APolicyIsSealedOnceAndAnsweredWhenItHolds) {
  Lead();
  Retain(kUntilCompacted);
  Retain(kUntilCompacted);
  EXPECT_TRUE(node().answers.empty());
  EXPECT_EQ(Newest(), MakeRetainRequest(kUntilCompacted, kAdmin));
  Settle();
  EXPECT_EQ(node().Tip(), 2U);
  ASSERT_EQ(node().answers.size(), 2U);
  EXPECT_EQ(LastAnswer().value, "retain compacted");
  EXPECT_EQ(node()->Report().policy, kUntilCompacted);
}

TEST_F(PrunePlannerTest, BadCallsSealNothing) {
  Lead();
  Order(2);
  Retain({RetentionPolicy::Kind::kPeriod, 0});
  ASSERT_EQ(node().answers.size(), 2U);
  EXPECT_EQ(node().answers[0].answer.code, Code::kUsage);
  EXPECT_EQ(node().answers[1].answer.code, Code::kUsage);
  EXPECT_EQ(node().Tip(), 1U);
}

TEST_F(PrunePlannerTest, AnOrderIsNotSealedBelowItsVersion) {
  chain_ = paxos::Chain(1);
  Lead();
  Order(1);
  EXPECT_EQ(node().Tip(), 1U);
}

TEST_F(PrunePlannerTest, AnOrderNeedsOneDigestFromAQuorum) {
  LeadWithAnOrder();
  Order(1);
  node()->transfer().OnCheckpointTaken({2, kRight, 100});
  Vote(3, {});
  Settle();
  EXPECT_EQ(node().Tip(), 2U);
  EXPECT_TRUE(node().answers.empty());
  EXPECT_EQ(Waits(), "a majority to write the checkpoint of slot 2");
  Vote(2, kRight);
  node().Pass(50'000);
  EXPECT_EQ(Newest(), MakePruneRequest({2, kRight, 1}));
  Settle();
  EXPECT_EQ(node().Tip(), 3U);
  ASSERT_EQ(node().answers.size(), 2U);
  EXPECT_EQ(LastAnswer().slot, 2U);
}

TEST_F(PrunePlannerTest, ASlowVoterDelaysThePruneOnlyForAWhile) {
  LeadWithAnOrder();
  node()->transfer().OnCheckpointTaken({2, kRight, 100});
  Vote(2, kRight);
  node().Pass(kSecond);
  EXPECT_EQ(node().Tip(), 2U);
  node().Pass(kSecond);
  EXPECT_EQ(Newest(), MakePruneRequest({2, kRight, 1}));
}

TEST_F(PrunePlannerTest, OneOtherDigestKeepsAQuorumFromPruning) {
  LeadWithAnOrder();
  node()->transfer().OnCheckpointTaken({2, kRight, 100});
  Vote(2, kRight);
  Vote(3, kWrong);
  node().Pass(50'000);
  Vote(3, {});  // Node 3 has quarantined its file.
  node().Pass(5 * kSecond);
  EXPECT_EQ(node().Tip(), 2U);
  EXPECT_EQ(Waits(), "all nodes to have equal states: see `cairn status`");
}

TEST_F(PrunePlannerTest, AFileIsGivenUpAtOnceEvenIfTheTurnSealsABlock) {
  LeadWithAnOrder();
  TwoAgree();
  ASSERT_EQ(retention().agreed.slot, 2U);
  Order(3);
  Settle();
  ASSERT_EQ(node().takes, (std::vector<Slot>{2, 4}));
  Vote(2, kRight);
  Vote(3, kRight);
  node().Pass(1'300'000);  // The leader waits for its own file in vain.
  ASSERT_EQ(Newest(), MakePruneRequest({4, kRight, 1}));
  Settle();
  EXPECT_TRUE(node().discards.empty());
  Order(5);
  Retain(kUntilCompacted);
  ASSERT_EQ(Newest().op, Op::kCheckpoint);
  node().Hear(2, paxos::Accepted{ballot_, node().Tip()});
  node().Turn();
  ASSERT_EQ(Newest(), MakeRetainRequest(kUntilCompacted, kAdmin));
  EXPECT_EQ(node().discards, std::vector<Slot>{4});
}

TEST_F(PrunePlannerTest, ANodeWithoutAVoteDoesNotCount) {
  LeadWithAnOrder();
  node().lives[2] = 999;
  node()->transfer().OnCheckpointTaken({2, kRight, 100});
  Vote(2, kRight);
  node().Pass(50'000);
  EXPECT_EQ(node().Tip(), 2U);
}

TEST_F(PrunePlannerTest, IfAllStatesDifferNothingIsPrunedOrTakenAgain) {
  LeadWithAnOrder();
  node()->transfer().OnCheckpointTaken({2, kRight, 100});
  Vote(2, kWrong);
  Vote(3, {{3}});
  node().Pass(5 * kSecond);
  EXPECT_EQ(node().Tip(), 2U);
  EXPECT_EQ(node().differs(), 0U);
  EXPECT_NE(Waits().find("the states of the nodes differ"), std::string::npos);
}

TEST_F(PrunePlannerTest, ALaterLeaderReplacesALostCheckpointAfterGrowingPauses) {
  Append(MakeCheckpointRequest({.forced = true}));
  Lead();
  std::vector<Micros> pauses;
  for (Slot slot = 2; slot < 4; ++slot) {
    node()->transfer().OnCheckpointTaken({.slot = slot});
    Vote(2, {});
    const Micros since = node().now();
    while (node().Tip() == slot && node().now() < since + 60 * kSecond) {
      node().Pass(10'000);
    }
    pauses.push_back(node().now() - since);
    ASSERT_EQ(node().Tip(), slot + 1);
    EXPECT_EQ(Newest(), MakeCheckpointRequest({.forced = true}));
    Settle();
  }
  EXPECT_GT(pauses[1], pauses[0] * 3 / 2);
}

TEST_F(PrunePlannerTest, CompactedWaitsForBytesAndThenForACompaction) {
  Append(MakeRetainRequest(kUntilCompacted));
  Lead({.checkpoint_bytes = 5000});
  Submit(Op::kPut, "k", std::string(3000, 'v'));
  Settle();
  EXPECT_TRUE(node().takes.empty());
  Submit(Op::kPut, "k", std::string(3000, 'v'));
  Settle();
  ASSERT_EQ(node().takes, std::vector<Slot>{5});
  TwoAgree(10'000);
  Compact(2);
  Settle();
  EXPECT_EQ(Waits(), "a compaction to revision 3");
  Compact(3);
  Settle();
  EXPECT_EQ(retention().agreed.slot, 5U);
  Submit(Op::kPut, "k", std::string(15'000, 'v'));
  Settle();
  EXPECT_EQ(node().takes.size(), 1U) << "the next one needs twice the size of the last";
  Submit(Op::kPut, "k", std::string(6000, 'v'));
  Settle();
  EXPECT_EQ(node().takes.size(), 2U);
}

TEST_F(PrunePlannerTest, AStoreThatHasShrunkGetsOneCheckpointForEachCompaction) {
  Append(MakeRetainRequest(kUntilCompacted));
  Append(MakeCheckpointRequest());
  Append(MakePruneRequest({3, kRight, 1}));
  Append(PutOf(9, 1));
  Lead({.files = {{3, kRight, 100'000}}, .checkpoint_bytes = 5000});
  node()->transfer().SetLiveBytes(48'000);
  Compact(2);
  Settle();
  EXPECT_TRUE(node().takes.empty());
  node()->transfer().SetLiveBytes(100);
  Settle();
  ASSERT_EQ(node().takes, std::vector<Slot>{7});
  TwoAgree(100'000);
  Submit(Op::kPut, "k", "v");
  Settle();
  EXPECT_EQ(retention().agreed.slot, 7U);
  EXPECT_EQ(node().takes.size(), 1U) << "a wrong estimate makes no loop";
}

TEST_F(PrunePlannerTest, BlocksOfAnEarlierLifeCount) {
  Append(MakeRetainRequest(kUntilCompacted));
  Lead({.block_bytes = 5000, .checkpoint_bytes = 5000});
  Settle();
  EXPECT_EQ(retention().pending.slot, 3U);
}

TEST_F(PrunePlannerTest, APeriodIsWaitedOutAndAnIdleClusterComesToRest) {
  Append(MakeRetainRequest({RetentionPolicy::Kind::kPeriod, 3}));
  Lead();
  Settle();
  ASSERT_EQ(retention().pending.slot, 3U);
  TwoAgree();
  node().Pass(2 * kSecond);
  EXPECT_EQ(node().Tip(), 3U);
  EXPECT_EQ(Waits(), "the checkpoint of slot 3 to be 3s old");
  node().Pass(kSecond);
  Settle();
  EXPECT_EQ(retention().agreed.slot, 3U);
  node().Pass(4 * kSecond);
  EXPECT_EQ(node().Tip(), 4U);
  Submit(Op::kPut, "k", "v");
  Settle();
  EXPECT_EQ(retention().pending.slot, 6U);
}

TEST_F(PrunePlannerTest, AnAbsentVoterHasThePeriodToReturn) {
  Append(MakeRetainRequest({RetentionPolicy::Kind::kPeriod, 10}));
  Lead();
  Settle();
  node()->transfer().OnCheckpointTaken({3, kRight, 100});
  Vote(2, {});
  node().Lose(3);
  node().Pass(9 * kSecond);
  EXPECT_EQ(node().Tip(), 3U);
  node().Pass(5 * kSecond);
  EXPECT_EQ(node().Tip(), 4U);
  EXPECT_EQ(Newest().op, Op::kCheckpoint);
}

TEST_F(PrunePlannerTest, FullDisksStillCompactAndPrune) {
  Append(MakeRetainRequest(kUntilCompacted));
  Append(PutOf(9, 1));
  Lead();
  FillAllDisks();
  Submit(Op::kPut, "k", "v");
  EXPECT_EQ(LastAnswer().code, Code::kFull);
  Compact(3);
  EXPECT_EQ(LastAnswer().code, Code::kFull) << "one that would fail gets no block";
  Compact(2);
  EXPECT_EQ(LastAnswer().code, Code::kOk);
  Settle();
  ASSERT_EQ(node().takes, std::vector<Slot>{5});
  TwoAgree();
  ASSERT_TRUE(node()->transfer().BaseToMove());
  node().Pass(kSecond);
  EXPECT_EQ(node().Tip(), 6U);
}

TEST_F(PrunePlannerTest, WithoutReservesNothingIsSealed) {
  Append(PutOf(9, 1));
  Lead();
  FillAllDisks(false);
  Compact(2);
  EXPECT_EQ(LastAnswer().code, Code::kFull);
  Order(2);
  ASSERT_EQ(node().answers.size(), 2U);
  EXPECT_EQ(LastAnswer().code, Code::kFull);
  EXPECT_EQ(node().Tip(), 2U);
}

TEST_F(PrunePlannerTest, ALeaderWithoutAReserveMakesWayForNodesThatCanPrune) {
  Lead();
  FillAllDisks();
  node()->SetRoom(DiskSpace::kExhausted);
  node().Pass(kSecond);
  EXPECT_FALSE(node()->leading());
  EXPECT_TRUE(node().Said<paxos::Prepare>().empty());
}

}  // namespace
}  // namespace cairn::replica
