#include "storage/directory/base.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <thread>

#include "storage/checkpoints/checkpoint_folder.h"
#include "storage/migration/external_values.h"
#include "tests/unit/storage/base_stage.h"
#include "tests/unit/storage/older_release.h"

namespace cairn::storage {
namespace {

class StartAtBaseTest : public BaseStage {
 protected:
  using BaseStage::BaseStage;

  void ExpectWhole(const node::DurableState& node, Slot base) const {
    EXPECT_EQ(node.machine->applied(), kTip);
    EXPECT_EQ(RowsOf(*node.state, base), RowsOf(TableAt(kTip), base));
    EXPECT_EQ(node.recovered.base.slot, base);
    EXPECT_EQ(node.recovered.base.hash, chain_.at(base)->hash);
    EXPECT_EQ(node.recovered.base.digest, DigestAt(base));
    EXPECT_EQ(node.ledger->Read(1).value()->hash, chain_.at(1)->hash);
    ASSERT_TRUE(
        node::testing::Until([&] { return node.history->progress().is_complete(); },
                             [] { std::this_thread::sleep_for(std::chrono::milliseconds(1)); }));
    for (const Slot size : {Slot{7}, Slot{257}, kTip + 1}) {
      EXPECT_EQ(node.history->RootAt(size), chain::MakeSubtreeRootFn(Levels())(0, size));
    }
  }
  /// Starts the node, which must fail.
  Status Refusal() { return start::StartUp(path_, cluster_, 1, said_.Talk()).status(); }
};

class LoneStartAtBaseTest : public StartAtBaseTest {
 protected:
  LoneStartAtBaseTest() : StartAtBaseTest(1) {}
};

TEST_F(StartAtBaseTest, LargeValuesOutliveTheirBlocks) {
  {
    node::DurableState node = StartAt(kBase);
    Prune(&node);
    ASSERT_EQ(node.ledger->Read(10).status().code(), Code::kCompacted);
    EXPECT_EQ(node.machine->Get("large10")->value, Large(10));
  }
  ExpectWhole(StartAt(kTip), kBase);
  EXPECT_FALSE(std::filesystem::exists(path_ + "/quarantine"));
  EXPECT_FALSE(said_.Has("loading the state"));
}

TEST_F(StartAtBaseTest, StateAndHistoryAreLoadedFromTheBase) {
  PruneAt(kBase);
  std::filesystem::remove_all(path_ + "/state");
  std::filesystem::remove_all(path_ + "/history");
  const node::DurableState node = StartAt(kTip);
  EXPECT_TRUE(said_.Has("loading the state from " + path_ + "/checkpoints/300"));
  ExpectWhole(node, kBase);
}

TEST_F(StartAtBaseTest, AStateBelowTheBaseAndWhatACrashLeftAreReplaced) {
  ASSERT_TRUE(StartAt(100).state->Flush().ok());
  std::filesystem::copy(path_ + "/state", dir_.Sub("old"));
  PruneAt(200);
  PruneAt(kBase);
  std::filesystem::rename(path_ + "/state", path_ + "/state.new");
  std::filesystem::rename(dir_.Sub("old"), path_ + "/state");
  WriteFile(path_ + "/checkpoints/310.new", "half");
  ExpectWhole(StartAt(kTip), kBase);
  EXPECT_EQ(ListNames(CheckpointFolder(path_)).value(), std::vector<std::string>{"300"});
  EXPECT_FALSE(std::filesystem::exists(path_ + "/state.new"));
  EXPECT_FALSE(std::filesystem::exists(path_ + "/quarantine"));
}

TEST_F(StartAtBaseTest, ANodeThatWasLoadedFromABaseGetsTheSameNextDigest) {
  PruneAt(200);
  std::filesystem::remove_all(path_ + "/state");
  std::filesystem::remove_all(path_ + "/history");
  PruneAt(kBase);
  ExpectWhole(StartAt(kTip), kBase);
}

TEST_F(StartAtBaseTest, ACrashBeforeTheCommitKeepsTheOldBase) {
  PruneAt(200);
  {
    const node::DurableState node = StartAt(kBase);
    CheckpointTaker taker(path_, kBase, node.state.get(), node.ledger.get(), Levels());
    ASSERT_TRUE(AwaitCheckpoint(&taker).ok());
  }
  ExpectWhole(StartAt(kTip), 200);
}

TEST_F(StartAtBaseTest, ACheckpointIsWholeIfTheBaseMovesMeanwhile) {
  std::shared_ptr<CheckpointFile> older;
  {
    const node::DurableState node = StartAt(200);
    CheckpointTaker taker(path_, 200, node.state.get(), node.ledger.get(), Levels());
    older = AwaitCheckpoint(&taker).value();
  }
  const node::DurableState node = StartAt(kBase);
  CheckpointTaker taker(path_, kBase, node.state.get(), node.ledger.get(), Levels());
  (void)taker.Poll();
  ASSERT_TRUE(MoveBase(older, node.ledger.get(), node.base.get()).ok());
  EXPECT_EQ(AwaitCheckpoint(&taker).value()->index()->digest(), DigestAt(kBase));
}

TEST_F(StartAtBaseTest, AStateWithoutTheEffectsAboveTheBaseIsRebuilt) {
  PruneAt(kBase);
  {
    const node::DurableState node = StartAt(kTip);
    node.state->Erase(kv::EffectsRecorder::RowKey(kBase + 1));
    ASSERT_TRUE(node.state->Flush().ok());
  }
  ExpectWhole(StartAt(kTip), kBase);
  EXPECT_TRUE(said_.Has("does not belong to this chain"));
}

TEST_F(StartAtBaseTest, ARottenBaseTakesNoValueAway) {
  PruneAt(kBase);
  RotBase();
  EXPECT_EQ(StartAt(kTip).machine->Get("large290")->value, Large(290));
}

TEST_F(StartAtBaseTest, AStateWithPlacedValuesIsRebuiltFromBaseAndBlockFiles) {
  PruneAt(kBase);
  ASSERT_TRUE(StartAt(kTip).state->Flush().ok());
  MoveToBlockFile(path_, 1, {kBase, 310, 320});
  PlaceValues(path_, 4096);
  {
    const node::DurableState node = StartAt(kTip);
    ExpectWhole(node, kBase);
    EXPECT_TRUE(said_.Has("migrating the block files"));
    EXPECT_TRUE(said_.Has("migrating " + path_ + "/state"));
    EXPECT_TRUE(node.repaired.empty());
  }
  EXPECT_TRUE(ListFiles(path_ + "/ledger", ".blocks")->empty());
  EXPECT_FALSE(std::filesystem::exists(path_ + "/quarantine"));
  ExpectWhole(StartAt(kTip), kBase);
  EXPECT_FALSE(said_.Has("migrating"));
}

TEST_F(StartAtBaseTest, AStateOfFormatFiveWithAllItsValuesIsKept) {
  ASSERT_TRUE(StartAt(kTip).state->Flush().ok());
  PlaceValues(path_, kMaxValueBytes + 1);
  (void)StartAt(kTip);
  EXPECT_TRUE(said_.Has(" 0 replayed"));
  EXPECT_EQ(State::Open(path_, {}).value()->Get("a")->front(), kv::kTableVersion);
}

TEST_F(LoneStartAtBaseTest, AStateWithPlacedValuesStaysWhileBlocksAreMissing) {
  ASSERT_TRUE(StartAt(kTip).state->Flush().ok());
  PlaceValues(path_, 4096);
  LedgerEditor(path_).Put(HolesKey(),
                          EncodeHoles({{.first = 20, .last = 20, .hash = chain_[20]->hash}}));
  EXPECT_EQ(Refusal().code(), Code::kIntegrity);
  EXPECT_GT(ExternalValueBytes(*State::Open(path_, {}).value()), 2 * Large(10).size());
}

TEST_F(StartAtBaseTest, AStartMovesTheHeadAtAnyClusterVersion) {
  (void)StartAt(kTip);
  std::vector<std::string> families;
  ASSERT_TRUE(rocksdb::DB::ListColumnFamilies({}, path_ + "/ledger", &families).ok());
  EXPECT_EQ(families, (std::vector<std::string>{"default", "head"}));
}

TEST_F(LoneStartAtBaseTest, NoStateIsLoadedFromARottenOrMissingFile) {
  PruneAt(kBase);
  std::filesystem::remove_all(path_ + "/state");
  RotBase();
  EXPECT_EQ(Refusal().code(), Code::kIntegrity);
  EXPECT_FALSE(std::filesystem::exists(path_ + "/state"));
  std::filesystem::rename(path_ + "/checkpoints/300", dir_.Sub("file"));
  EXPECT_EQ(Refusal().code(), Code::kIntegrity);
  EXPECT_TRUE(said_.Has("is missing"));
  std::filesystem::copy(dir_.Sub("file"), path_ + "/checkpoints/300");
  RotBase();  // The bit is back.
  ExpectWhole(StartAt(kTip), kBase);
}

}  // namespace
}  // namespace cairn::storage
