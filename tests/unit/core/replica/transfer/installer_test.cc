#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "unit/core/replica/one_node.h"
#include "unit/core/replica/transfer/served_file.h"

namespace cairn::replica {
namespace {

using StepKind = FileStep::Kind;

/// Node 1 of three. The others have decided 30 blocks.
class InstallTest : public testing::Test {
 protected:
  /// The node has the blocks up to `tip`.
  [[nodiscard]] OneNode::Made UpTo(Slot tip, Slot decided) const {
    return {.chain = paxos::Part(chain_, 0, tip), .decided = decided};
  }
  void Prune(OneNode& node, NodeId peer, const ServedFile& file) {
    paxos::Heartbeat& beat = node.Peer(peer);
    beat.tip = beat.decided = 30;
    beat.speaks = kSecondVersion;
    beat.base = file.base.slot;
    files_[peer] = &file;
  }
  void PruneBoth(OneNode& node, const ServedFile& file) {
    Prune(node, 2, file);
    Prune(node, 3, file);
  }
  /// Time passes. Peers with a base name it, and send parts unless `sends_parts` is false.
  void Run(OneNode& node, Micros duration, bool sends_parts = true) {
    for (const Micros end = node.now() + duration; node.now() < end;) {
      node.Pass(10'000);
      for (; answered_ < node.said.size(); ++answered_) {
        const auto [to, message] = node.said[answered_];
        const auto* fetch = std::get_if<paxos::Fetch>(&message);
        const auto* ask = std::get_if<FetchPart>(&message);
        if (fetch != nullptr && files_.contains(to) && fetch->from < files_.at(to)->base.slot) {
          node.Hear(to, files_.at(to)->base);
        } else if (ask != nullptr && (sends_parts || ask->of_index)) {
          node.Hear(to, files_.at(to)->Answer(*ask));
        }
      }
    }
  }
  static std::ptrdiff_t Count(const OneNode& node, StepKind kind) {
    return std::ranges::count(node.steps, kind, &FileStep::kind);
  }
  /// The driver says that the file is durable.
  void Store(OneNode& node, Slot slot) {
    ASSERT_FALSE(node.steps.empty());
    ASSERT_EQ(node.steps.back().kind, StepKind::kFinish);
    node->transfer().OnFileStored(slot, chain_[slot]);
    node.Turns();
  }

  const std::vector<BlockPtr> chain_ = paxos::Chain(30);
  const ServedFile file_{*chain_[10], 20};
  const ServedFile later_{*chain_[20], 3};
  std::map<NodeId, const ServedFile*> files_;
  std::size_t answered_ = 0;
};

TEST_F(InstallTest, AFetchBelowTheBaseIsAnsweredWithTheBase) {
  OneNode::Made made = UpTo(30, 30);
  made.base = file_.base;
  OneNode node(made);
  node.Peer(2).speaks = kSecondVersion;
  node.Pass(10'000);
  node.Hear(2, paxos::Fetch{9, 15});
  node.Hear(2, paxos::Fetch{5, 9, true});
  node.Hear(3, paxos::Fetch{9, 15});
  node.Hear(2, paxos::Fetch{10, 15});
  node.Hear(2, paxos::Fetch{5, 12, true});
  node.Turns();
  EXPECT_EQ(node.Said<Base>(2), std::vector(2, file_.base));
  EXPECT_TRUE(node.Said<Base>(3).empty()) << "its program does not know the message";
  ASSERT_EQ(node.serves.size(), 2U);
  EXPECT_EQ(node.serves[0].from, 10U);
  EXPECT_EQ(node.serves[1].from, 10U);
}

TEST_F(InstallTest, ANewProcessIsOfferedTheBaseWhateverReleaseRanBefore) {
  OneNode::Made made = UpTo(30, 30);
  made.base = file_.base;
  OneNode node(made);
  node.Pass(10'000);
  node.Lose(3);
  node->Step({3, paxos::LifeOf(3), paxos::Fetch{9, 15}, Stamp{1, 5, 5}});
  node.Pass(kSecond);
  EXPECT_TRUE(node.Said<Base>(3).empty());
  node->Step({3, paxos::LifeOf(3), paxos::Fetch{9, 15}, Stamp{2, 5, 5}});
  node.Turns();
  EXPECT_EQ(node.Said<Base>(3), std::vector(1, file_.base));
}

TEST_F(InstallTest, PartsThatAreArrivingAreNotRequestedAgain) {
  OneNode node(UpTo(5, 3));
  PruneBoth(node, file_);
  Run(node, 200'000, /*sends_parts=*/false);
  const std::size_t asked = node.Said<FetchPart>().size();
  ASSERT_GT(asked, 2U);
  for (int i = 0; i < 50; ++i) {
    node->transfer().OnMessageProgress(2, node.now());
    node->transfer().OnMessageProgress(3, node.now());
    node.Pass(100'000);
  }
  EXPECT_EQ(node.Said<FetchPart>().size(), asked);
}

TEST_F(InstallTest, HeartbeatsAndPromisesNameTheBase) {
  OneNode node(UpTo(30, 30));
  node->transfer().SetBase(file_.base);
  node.Hear(2, paxos::Prepare{BallotOf(9, 2), 3, BallotOf(5, 3), 3});
  node.Pass(50'000);
  EXPECT_EQ(node.Said<paxos::Promise>(2).at(0).base, 10U);
  EXPECT_EQ(node.Said<paxos::Heartbeat>(2).at(0).base, 10U);
  EXPECT_EQ(node->Report().base, 10U);
}

TEST_F(InstallTest, OneWriteReplacesTheLogOnceTheFileIsDurable) {
  OneNode node(UpTo(5, 3));
  PruneBoth(node, file_);
  Run(node, 2 * kSecond);
  EXPECT_EQ(Count(node, StepKind::kPart), 20);
  EXPECT_TRUE(node.writes.empty());
  EXPECT_TRUE(node.Said<paxos::Prepare>().empty()) << "it must not stand";
  const api::ReplicaStatus status = node->Report();
  EXPECT_EQ(std::tuple(status.installs, status.parts, status.parts_here),
            std::tuple(10U, 20U, 20U));
  EXPECT_NE(status.words.find("fetches their checkpoint"), std::string::npos) << status.words;

  node.Hear(2, paxos::Prepare{BallotOf(9, 2), 30, BallotOf(5, 3), 30});
  Store(node, 10);
  ASSERT_EQ(node.writes.size(), 1U);
  const LedgerWrite write = node.writes[0];
  EXPECT_EQ(write.head, (LedgerHead{BallotOf(9, 2), BallotOf(5, 3), 10, 10}));
  EXPECT_TRUE(write.promise);
  ASSERT_TRUE(write.base);
  EXPECT_EQ(write.base->block, chain_[10]);
  EXPECT_EQ(write.base->digest, file_.base.digest);
  EXPECT_TRUE(node.installed());
  node.Forget();
  node.Pass(kSecond);
  EXPECT_TRUE(node.said.empty() && node.writes.empty());
}

TEST_F(InstallTest, ALogWithAnotherBlockAtTheSlotIsCutBack) {
  OneNode node({.chain = paxos::Grow(paxos::Part(chain_, 0, 8), 4, "other"), .decided = 8});
  PruneBoth(node, file_);
  Run(node, 200'000);
  Store(node, 10);
  EXPECT_EQ(node.writes.at(0).head, (LedgerHead{BallotOf(5, 3), BallotOf(5, 3), 10, 10}));
}

TEST_F(InstallTest, ALogThatHoldsTheBlockOnlyLearnsIt) {
  OneNode node(UpTo(12, 8));
  PruneBoth(node, file_);
  Run(node, 100'000);
  EXPECT_EQ(node.Decided(), 10U);
  EXPECT_EQ(node.Tip(), 12U);
  EXPECT_TRUE(node.Said<FetchPart>().empty());
}

TEST_F(InstallTest, CatchUpGoesOnAboveABaseThatCameMeanwhile) {
  OneNode node(UpTo(10, 8));
  node.Peer(2).tip = node.Peer(2).decided = 30;
  Run(node, 200'000);
  ASSERT_EQ(node.Said<paxos::Fetch>().back().from, 9U);
  PruneBoth(node, file_);
  Run(node, kSecond);
  EXPECT_EQ(node.Said<paxos::Fetch>().back().from, 11U);
}

TEST_F(InstallTest, ItLooksAgainBeforeItWrites) {
  for (const Slot decided : {8U, 12U}) {
    OneNode node(UpTo(8, 8));
    answered_ = 0;
    PruneBoth(node, file_);
    Run(node, 200'000);
    node.Hear(3, paxos::AcceptSync{BallotOf(6, 3), decided, 12, chain_[12]->hash,
                                   paxos::Part(chain_, 9, 12)});
    Store(node, 10);
    EXPECT_FALSE(node.installed());
    EXPECT_FALSE(node.writes.at(0).base);
    EXPECT_EQ(node.writes.at(0).head.tip, 12U);
    EXPECT_EQ(node.Decided(), std::max<Slot>(decided, 10));
  }
}

TEST_F(InstallTest, BlocksArePreferredUnlessTheyDoNotCome) {
  OneNode node(UpTo(3, 3));
  Prune(node, 2, file_);
  node.Peer(3).tip = node.Peer(3).decided = 30;
  Run(node, kSecond);
  EXPECT_TRUE(node.Said<FetchPart>().empty());
  EXPECT_EQ(node.Said<paxos::Fetch>(3).at(0).from, 4U);
  Run(node, kSecond);
  EXPECT_EQ(Count(node, StepKind::kFinish), 1);
  EXPECT_TRUE(node.Said<FetchPart>(3).empty()) << "a node without a base may not know the message";
}

TEST_F(InstallTest, ItStaysWithAFileWhileAPeerSendsIt) {
  OneNode node(UpTo(3, 3));
  PruneBoth(node, file_);
  Run(node, 100'000, false);
  Prune(node, 3, later_);
  Run(node, 3 * kSecond);
  EXPECT_EQ(Count(node, StepKind::kBegin), 1);
  Store(node, 10);
  EXPECT_TRUE(node.installed());
}

TEST_F(InstallTest, ItTurnsToTheLaterFileIfNoPeerKeepsTheFirst) {
  OneNode node(UpTo(3, 3));
  PruneBoth(node, file_);
  Run(node, 100'000, false);
  PruneBoth(node, later_);
  Run(node, 3 * kSecond);
  EXPECT_EQ(Count(node, StepKind::kDrop), 1);
  node->transfer().OnFileStored(10, chain_[10]);
  Store(node, 20);
  EXPECT_EQ(node.writes.at(0).head.tip, 20U);
}

TEST_F(InstallTest, SetbacksDoNotKeepItWithAFileThatAllPeersHavePruned) {
  OneNode node(UpTo(3, 3));
  PruneBoth(node, file_);
  // Each failure to store the file doubles the time after which a fetch counts as stalled.
  for (int setback = 0; setback < 3; ++setback) {
    Run(node, 2 * kSecond);
    node->transfer().OnFileStored(10, nullptr);
  }
  Run(node, 2 * kSecond, false);
  Prune(node, 3, later_);
  Run(node, 2 * kSecond, false);
  EXPECT_EQ(node->Report().installs, 10U) << "node 2 still has the file";
  Prune(node, 2, later_);
  Run(node, kSecond, false);
  EXPECT_EQ(node->Report().installs, 20U);
}

TEST_F(InstallTest, AFileThatCantBeStoredIsFetchedAnew) {
  for (const BlockPtr& block : {BlockPtr(), paxos::Chain(10, "other").back()}) {
    OneNode node(UpTo(3, 3));
    answered_ = 0;
    PruneBoth(node, file_);
    Run(node, 200'000);
    node->transfer().OnFileStored(10, block);
    Run(node, 200'000);
    EXPECT_FALSE(node.installed());
    EXPECT_EQ(node.steps.back().kind, StepKind::kDrop);
    Run(node, kSecond);
    Store(node, 10);
    EXPECT_TRUE(node.installed());
  }
}

TEST_F(InstallTest, ItAsksForNothingWhileTheDiskIsBehindOrFull) {
  OneNode node(UpTo(3, 3));
  PruneBoth(node, file_);
  node->transfer().SetFileBacklog(100 << 20);
  Run(node, kSecond);
  node->transfer().SetFileBacklog(0);
  node->SetRoom(DiskSpace::kExhausted);
  Run(node, kSecond);
  EXPECT_TRUE(node.Said<FetchPart>().empty());
  node->SetRoom(DiskSpace::kAvailable);
  Run(node, 200'000);
  EXPECT_EQ(Count(node, StepKind::kFinish), 1);
}

TEST_F(InstallTest, ABaseOfAnUnknownVersionIsNotFetched) {
  ServedFile newer = file_;
  newer.base.version = kNewestVersion + 1;
  OneNode node(UpTo(3, 3));
  PruneBoth(node, newer);
  Run(node, 2 * kSecond);
  EXPECT_TRUE(node.Said<FetchPart>().empty());
}

TEST_F(InstallTest, AHoleBelowAllBasesIsClosedByTheirFile) {
  OneNode::Made made = UpTo(30, 28);
  made.holes = {{4, 6, chain_[6]->hash}};
  OneNode node(made);
  PruneBoth(node, file_);
  Run(node, 200'000);
  Store(node, 10);
  const LedgerWrite& write = node.writes.back();
  ASSERT_TRUE(write.base);
  EXPECT_EQ(std::pair(write.head.tip, write.head.decided), std::pair(Slot{30}, Slot{28}));
}

TEST_F(InstallTest, MovingTheBaseStrikesOutTheHolesBelowIt) {
  OneNode::Made made = UpTo(30, 30);
  made.holes = {{4, 6, chain_[6]->hash}, {15, 15, chain_[15]->hash}};
  OneNode node(made);
  node->transfer().SetBase(file_.base);
  EXPECT_EQ(node->Report().lost, 1U);
}

TEST_F(InstallTest, ADamagedPartComesFromAPeerWithTheSameBase) {
  OneNode::Made made = UpTo(30, 30);
  made.base = file_.base;
  OneNode node(made);
  Prune(node, 2, later_);
  Prune(node, 3, file_);
  node->transfer().OnDamagedBase(file_.index, std::vector<std::size_t>{7});
  EXPECT_EQ(node->Report().lost_parts, 1U);
  Run(node, 2 * kSecond);
  ASSERT_EQ(node.steps.size(), 1U);
  EXPECT_EQ(node.steps[0].kind, StepKind::kMend);
  EXPECT_TRUE(node.steps[0].bytes == file_.BytesOf(7));
  EXPECT_EQ(node->Report().lost_parts, 0U);
}

TEST_F(InstallTest, ADamagedPartThatNoPeerHasIsReplacedByTheirBase) {
  OneNode::Made made = UpTo(30, 30);
  made.base = file_.base;
  OneNode node(made);
  PruneBoth(node, later_);
  node->transfer().OnDamagedBase(file_.index, std::vector<std::size_t>{7});
  Run(node, 2 * kSecond);
  Store(node, 20);
  ASSERT_TRUE(node.writes.back().base);
  EXPECT_EQ(node.writes.back().head.tip, 30U);
}

TEST_F(InstallTest, ACandidateGivesWayIfItMustInstall) {
  OneNode node(UpTo(3, 3));
  const Ballot ballot = node.Campaign();
  node.Hear(2, paxos::Promise{ballot, BallotOf(5, 3), 30, 30, {}, chain_[30]->hash, 10});
  EXPECT_EQ(node->Report().role, api::NodeRole::kFollower);
}

TEST_F(InstallTest, ABaseOnAnotherChainShowsAFork) {
  OneNode node(UpTo(10, 10));
  node.Hear(2, Base{10, chain_[9]->hash, file_.base.digest, kSecondVersion});
  EXPECT_EQ(node->fencing().LinkTo(2), api::LinkState::kForked);
}

}  // namespace
}  // namespace cairn::replica
