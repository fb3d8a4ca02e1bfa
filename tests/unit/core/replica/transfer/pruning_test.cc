// What a node does with its checkpoint files, whoever leads.

#include "core/replica/transfer/pruning.h"

#include "unit/core/replica/transfer/pruning_stage.h"
#include "unit/core/replica/transfer/served_file.h"

namespace cairn::replica {
namespace {

class PruningTest : public PruningStage {
 protected:
  /// A checkpoint is taken and agreed. Returns its slot.
  Slot TakeAndAgree() {
    const Slot slot = Decide(MakeCheckpointRequest());
    node()->transfer().OnCheckpointTaken({slot, kRight, 100});
    Decide(MakePruneRequest({slot, kRight, 1}));
    return slot;
  }
  Slot Movable() { return node()->transfer().BaseToMove().value_or(Base{}).slot; }
  paxos::Heartbeat NextBeat() {
    node().Pass(50'000);
    return node().Said<paxos::Heartbeat>(2).back();
  }
  /// Peers send the file until the driver is told to finish it.
  void Serve(const ServedFile& file) {
    for (int tick = 0; tick < 100; ++tick) {
      node().Pass(10'000);
      for (const auto& [to, message] : std::exchange(node().said, {})) {
        if (const auto* ask = std::get_if<FetchPart>(&message)) {
          node().Hear(to, file.Answer(*ask));
        }
      }
      if (!node().steps.empty() && node().steps.back().kind == FileStep::Kind::kFinish) {
        return;
      }
    }
    FAIL() << "the file was not fetched";
  }
};

TEST_F(PruningTest, ATurnEndsRightBehindACheckpoint) {
  Follow();
  Append(MakeCheckpointRequest());
  Append(PutOf(9, 1));
  node().Hear(2, paxos::AcceptSync{ballot_, 3, 3, chain_[3]->hash, paxos::Part(chain_, 2, 3)});
  node().Turn();
  EXPECT_EQ(node().takes, std::vector<Slot>{2});
  EXPECT_EQ(node().machine().applied(), 2U);
  node().Turns();
  EXPECT_EQ(node().machine().applied(), 3U);
  EXPECT_EQ(node().takes.size(), 1U);
}

TEST_F(PruningTest, HeartbeatsNameADigestOnlyOnceTheFileIsDurable) {
  Follow();
  Decide(MakeCheckpointRequest());
  paxos::Heartbeat beat = NextBeat();
  EXPECT_EQ(std::tuple(beat.checkpoint, beat.taking, beat.digest), std::tuple(2U, true, Hash{}));
  node()->transfer().OnCheckpointTaken({2, kRight, 100});
  beat = NextBeat();
  EXPECT_EQ(std::tuple(beat.checkpoint, beat.taking, beat.digest), std::tuple(2U, false, kRight));
  EXPECT_EQ(node()->Report().pending_bytes, 100U);
  node()->transfer().OnFileLost(2);
  EXPECT_TRUE(NextBeat().digest.IsZero());
}

TEST_F(PruningTest, TheBaseMovesOnlyOnADurablyDecidedPrune) {
  Follow();
  Decide(MakeCheckpointRequest());
  node()->transfer().OnCheckpointTaken({2, kRight, 100});
  Append(MakePruneRequest({2, kRight, 1}));
  node().Hear(2, paxos::Accept{ballot_, 2, chain_[3]});
  node().Pass(50'000);
  EXPECT_EQ(Movable(), 0U);
  node().Peer(2).tip = node().Peer(2).decided = 3;
  node().Hear(2, node().Peer(2));
  node().Turn();
  ASSERT_EQ(retention().agreed.slot, 2U);
  ASSERT_EQ(node().writes.back().head.decided, 2U);
  EXPECT_EQ(Movable(), 0U);
  node().Turns();
  EXPECT_EQ(node().writes.back().head.decided, 3U);
  ASSERT_EQ(node()->transfer().BaseToMove(), (Base{2, chain_[2]->hash, kRight, kThirdVersion}));
  node()->transfer().SetBase(node()->transfer().BaseToMove().value());
  EXPECT_EQ(Movable(), 0U);
  EXPECT_EQ(node()->Report().base_bytes, 100U);
  EXPECT_TRUE(node().discards.empty());
}

TEST_F(PruningTest, MembersAndBackupsHoldTheBaseBackForALimitedTime) {
  Follow({.base_patience = 2 * kSecond});
  TakeAndAgree();
  node().Peer(3).decided = 1;
  node()->transfer().HoldBase(true);
  node().Pass(10'000);
  EXPECT_EQ(Movable(), 0U);
  EXPECT_EQ(Waits(), "node 3 to reach slot 2");
  node().Peer(3).decided = 2;
  node().Pass(10'000);
  EXPECT_EQ(Movable(), 0U);
  EXPECT_EQ(Waits(), "a backup to end");
  node()->SetRoom(DiskSpace::kReserveOnly);
  EXPECT_EQ(Movable(), 2U) << "a short disk does not wait";
  node()->SetRoom(DiskSpace::kAvailable);
  node().Pass(2 * kSecond);
  EXPECT_EQ(Movable(), 2U);
}

TEST_F(PruningTest, AMemberThatCanNotCatchUpHoldsNothingBack) {
  Follow();
  TakeAndAgree();
  node().Peer(3).decided = 1;
  node().Peer(3).full = true;
  node().Pass(10'000);
  EXPECT_EQ(Movable(), 2U);
  node().Peer(3).full = false;
  node().Peer(3).speaks = kSecondVersion;
  node().Pass(10'000);
  EXPECT_EQ(Movable(), 2U);
}

TEST_F(PruningTest, AMemberIsWaitedForWhileItRestartsFromAnInstalledBase) {
  Follow({.base_patience = 20 * kSecond});
  const Slot first = TakeAndAgree();
  node()->transfer().SetBase(node()->transfer().BaseToMove().value());
  const Slot second = TakeAndAgree();
  node().Peer(3).decided = 1;
  node().Pass(10'000);
  node().Hear(3, FetchPart{first, kRight});
  node().Turns();
  node().Lose(3);
  node().Pass(5 * kSecond);
  EXPECT_EQ(Movable(), 0U);
  node().Pass(16 * kSecond);
  EXPECT_EQ(Movable(), second);
}

TEST_F(PruningTest, TheTargetStaysAndFilesBetweenAreDiscarded) {
  Follow();
  const Slot first = TakeAndAgree();
  const Slot second = TakeAndAgree();
  const Slot third = TakeAndAgree();
  EXPECT_EQ(node().discards, std::vector{second});
  ASSERT_EQ(Movable(), first);
  node()->transfer().SetBase(node()->transfer().BaseToMove().value());
  node().Turns();
  EXPECT_EQ(Movable(), third);
}

TEST_F(PruningTest, AReplacedOrWithdrawnCheckpointIsGivenUp) {
  Follow();
  Decide(MakeCheckpointRequest());
  Decide(MakeCheckpointRequest());
  node()->transfer().OnCheckpointTaken({3, kRight, 100});
  Decide(MakeRetainRequest({}));
  node().Pass(10'000);
  EXPECT_EQ(node().takes, (std::vector<Slot>{2, 3}));
  EXPECT_EQ(node().discards, (std::vector<Slot>{2, 3}));
}

TEST_F(PruningTest, ASlowNodeFinishesAnAgreedFileBeforeItBeginsAnother) {
  Follow();
  Decide(MakeCheckpointRequest());
  Decide(MakePruneRequest({2, kRight, 1}));
  Decide(MakeCheckpointRequest());
  EXPECT_EQ(node().takes, std::vector<Slot>{2});
  EXPECT_TRUE(node().Said<FetchPart>().empty());
  EXPECT_EQ(Movable(), 0U);
  node()->transfer().OnCheckpointTaken({2, kRight, 100});
  EXPECT_EQ(Movable(), 2U);
}

// Found by seed 34748.
TEST_F(PruningTest, AnAgreedFileThatIsFinishedBeforeItsDiscardIsKept) {
  Follow();
  const Slot slot = Decide(MakeCheckpointRequest());
  Decide(MakePruneRequest({slot, kRight, 1}));
  Decide(MakeCheckpointRequest());
  const Slot skip = Append(MakeSkipRequest(1000));
  node().Hear(2, paxos::Accept{ballot_, skip, chain_.back()});
  node().Turns();
  ASSERT_EQ(node().machine().applied(), skip);
  // After a restore the file is no target any more, so this tick gives it up for the pending one.
  node()->Tick(node().now(), node().now());
  node()->transfer().OnCheckpointTaken({slot, kRight, 100});
  node().Turns();
  EXPECT_TRUE(node().discards.empty());
}

TEST_F(PruningTest, ANodeWithAnOlderTargetStillComparesItsState) {
  Follow();
  TakeAndAgree();
  const Slot slot = Decide(MakeCheckpointRequest());
  Decide(MakePruneRequest({slot, kRight, 1}));
  EXPECT_TRUE(node().discards.empty());
  EXPECT_TRUE(node().Said<FetchPart>().empty());
  node()->transfer().OnCheckpointTaken({slot, kWrong, 100});
  node().Turn();
  EXPECT_EQ(node().differs(), slot);
}

TEST_F(PruningTest, AMissingAgreedFileIsFetchedWithoutARestart) {
  const Slot slot = Append(MakeCheckpointRequest());
  const ServedFile file(*chain_[slot], 3);
  Append(MakePruneRequest({slot, file.base.digest, 1}));
  Follow();
  EXPECT_EQ(Waits(), "this node to fetch the checkpoint of slot 2");
  Serve(file);
  node()->transfer().OnFileStored(slot, nullptr);
  Serve(file);
  EXPECT_EQ(Movable(), 0U);
  node()->transfer().OnFileStored(slot, chain_[slot]);
  node().Turns();
  EXPECT_EQ(Movable(), slot);
  EXPECT_FALSE(node().installed());
}

TEST_F(PruningTest, AnAgreedFileFromBeforeARestoreIsNotAskedFor) {
  Append(MakeCheckpointRequest());
  Append(MakePruneRequest({2, kRight, 1}));
  Append(MakeSkipRequest(1000));
  Follow();
  node().Pass(kSecond);
  EXPECT_TRUE(node().Said<FetchPart>().empty());
  EXPECT_EQ(Waits(), "");
}

TEST_F(PruningTest, AnAgreedFileFromBeforeARestoreIsNoBaseUnlessAPeerHasIt) {
  Append(MakeCheckpointRequest());
  Append(MakePruneRequest({2, kRight, 1}));
  Append(MakeSkipRequest(1000));
  Follow({.files = {{2, kRight, 1}}});
  for (const NodeId id : {2U, 3U}) {
    node().Peer(id).tip = node().Peer(id).decided = 4;
  }
  node().Pass(kSecond);
  EXPECT_EQ(Movable(), 0U);
  node().Peer(2).base = 2;
  node().Pass(kSecond);
  EXPECT_EQ(Movable(), 2U);
}

TEST_F(PruningTest, ARestoreHoldsTheBaseBackBeforeTheNextTick) {
  Follow();
  const Slot slot = TakeAndAgree();
  ASSERT_EQ(Movable(), slot);
  const Slot restore = Append(MakeSkipRequest(1000));
  node().Hear(2, paxos::Accept{ballot_, restore, chain_.back()});
  node().Turns();
  ASSERT_EQ(node().machine().applied(), restore);
  EXPECT_EQ(Movable(), 0U);
}

TEST_F(PruningTest, AWipedNodePrunesOnlyAfterAPeer) {
  Incarnations voters = paxos::Roster(3);
  ++voters[1];
  chain_[1] = chain::Seal(1, chain_[0]->hash, 1000,
                          {MakeFormRequest(voters), MakeVersionRequest(kThirdVersion)});
  Append(MakeCheckpointRequest());
  Append(MakePruneRequest({2, kRight, 1}));
  Start({.files = {{2, kRight, 1}}, .base_patience = kSecond});
  node()->SetRoom(DiskSpace::kReserveOnly);
  node().Pass(2 * kSecond);
  EXPECT_EQ(Movable(), 0U);
  EXPECT_EQ(Waits(), "another node to prune to slot 2");
  node().Peer(2).tip = node().Peer(2).decided = 3;
  node().Peer(2).base = 2;
  node().Pass(10'000);
  EXPECT_EQ(Movable(), 2U);
}

TEST_F(PruningTest, FilesOfAnEarlierLifeAreUsedOrDiscarded) {
  Append(MakeCheckpointRequest());
  Append(MakeCheckpointRequest());
  Append(MakePruneRequest({3, kRight, 1}));
  Start({.files = {{2, kWrong, 1}, {3, kRight, 1}, {5, kRight, 1}}});
  ballot_ = node().Follow(2);
  EXPECT_EQ(Movable(), 3U);
  Decide(MakeCheckpointRequest());
  EXPECT_EQ(node().discards, std::vector<Slot>{2});
  EXPECT_TRUE(node().takes.empty());
  EXPECT_EQ(NextBeat().digest, kRight);
}

TEST_F(PruningTest, AnotherAgreedDigestEndsTheLife) {
  Follow();
  Decide(MakeCheckpointRequest());
  node()->transfer().OnCheckpointTaken({2, kWrong, 100});
  Decide(MakePruneRequest({2, kRight, 1}));
  EXPECT_EQ(node().differs(), 2U);
  EXPECT_EQ(Movable(), 0U);
  node().Forget();
  node()->Read(1, "key");
  node().Pass(kSecond);
  EXPECT_TRUE(node().said.empty());
  EXPECT_TRUE(node().answers.empty());
}

TEST_F(PruningTest, TheDigestOfAQuorumEndsItBeforeThePrune) {
  Follow();
  Decide(MakeCheckpointRequest());
  node()->transfer().OnCheckpointTaken({2, kWrong, 100});
  Vote(2, kRight);
  node().Pass(10'000);
  EXPECT_EQ(node().differs(), 0U);
  Vote(3, kRight);
  node().Pass(10'000);
  EXPECT_EQ(node().differs(), 0U) << "its heartbeats first show the digest to the others";
  node().Pass(100'000);
  EXPECT_EQ(node().differs(), 2U);
}

TEST_F(PruningTest, AFullNodeFollowsItsPeersToTheirBase) {
  Follow();
  Decide(MakeCheckpointRequest());
  node()->transfer().OnCheckpointTaken({2, kRight, 100});
  node()->SetRoom(DiskSpace::kReserveOnly);
  Decide(MakePruneRequest({2, kRight, 1}));
  ASSERT_EQ(node().Tip(), 2U);
  node().Peer(2).base = 2;
  node().Pass(10'000);
  node().Hear(2, paxos::Blocks{{chain_[3]}, 3});
  node().Turns();
  EXPECT_EQ(Movable(), 2U);
  Decide(PutOf(9, 1));
  EXPECT_EQ(node().Tip(), 3U) << "the reserve is not for writes";
}

}  // namespace
}  // namespace cairn::replica
