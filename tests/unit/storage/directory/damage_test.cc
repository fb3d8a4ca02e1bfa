#include "storage/directory/damage.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "storage/checkpoints/checkpoint_folder.h"
#include "tests/unit/storage/base_stage.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

TEST(HandleDamageTest, MarksTheLedgerWithTheReason) {
  const TempDirectory dir;
  EXPECT_EQ(HandleDamage(dir.path(), DamagedPart::kLedger, "Bad.").message, "Bad.");
  EXPECT_EQ(ReadFile(dir.Sub("salvage")), "Bad.");
}

TEST(HandleDamageTest, MovesTheStateAndTheVersionsToQuarantine) {
  const TempDirectory dir;
  std::filesystem::create_directory(dir.Sub("state"));
  std::filesystem::create_directory(dir.Sub("versions"));
  EXPECT_EQ(
      HandleDamage(dir.path(), DamagedPart::kState, "Bad.").message,
      "Bad. It was moved to " + dir.Sub("quarantine/state-1") + " and is rebuilt from the chain");
  EXPECT_EQ(HandleDamage(dir.path(), DamagedPart::kVersions, "Bad.").message,
            "Bad. It was moved to " + dir.Sub("quarantine/versions-1"));
  EXPECT_EQ(ListNames(dir.path()).value(), std::vector<std::string>{"quarantine"});
}

TEST(HandleDamageTest, DeletesOnlyTheDamagedCheckpoint) {
  const TempDirectory dir;
  std::filesystem::create_directory(dir.Sub("checkpoints"));
  WriteFile(CheckpointPath(dir.path(), 7), "sound");
  WriteFile(CheckpointPath(dir.path(), 9), "damaged");
  EXPECT_EQ(HandleDamage(dir.path(), DamagedPart::kCheckpoint, "Bad.", 9).message,
            "Bad. It is not the base, so it is deleted");
  EXPECT_EQ(ListCheckpoints(dir.path()).value(), std::vector<Slot>{7});
}

TEST(HandleDamageTest, ReportsAFailureToChangeTheDirectory) {
  const TempDirectory dir;
  const DamageReport state = HandleDamage(dir.path(), DamagedPart::kState, "Bad.");
  EXPECT_EQ(state.status.code(), Code::kOther);
  EXPECT_EQ(state.message, "Bad. " + state.status.message());
  const DamageReport ledger = HandleDamage(dir.Sub("missing"), DamagedPart::kLedger, "Bad.");
  EXPECT_EQ(ledger.status.code(), Code::kOther);
  EXPECT_EQ(ledger.message, ledger.status.message());
}

class WrongStateTest : public BaseStage {
 protected:
  /// Leaves a state with a row that no block has made, and its checkpoint.
  WrongStateTest() {
    node::DurableState node = StartAt(kBase);
    Spoil(&node);
    CheckpointTaker taker(path_, kBase, node.state.get(), node.ledger.get(),
                          node.history->LevelReader());
    EXPECT_NE(AwaitCheckpoint(&taker).value()->index()->digest(), DigestAt(kBase));
  }
  static void Spoil(node::DurableState* node) {
    node->state->Put("zz", "wrong");
    EXPECT_TRUE(node->state->Flush().ok());
  }
};

TEST_F(WrongStateTest, AStartReportsACheckpointAboveTheBaseAndDeletesADamagedOne) {
  WriteFile(CheckpointPath(path_, kBase + 1), "no checkpoint");
  const node::DurableState node = StartAt(kTip);
  ASSERT_EQ(node.recovered.files.size(), 1);
  EXPECT_EQ(node.recovered.files.front().digest, node.checkpoints->Find(kBase)->index()->digest());
  EXPECT_EQ(ListCheckpoints(path_).value(), std::vector<Slot>{kBase});
}

TEST_F(WrongStateTest, TheStateIsReplayedAtOnceAndLoadedWhenTheBaseHasMoved) {
  EXPECT_EQ(LastWrongCheckpoint(path_), 0);
  ASSERT_TRUE(HandleDamage(path_, DamagedPart::kWrongState, "It differs.", kBase).status.ok());
  EXPECT_EQ(ListNames(path_ + "/quarantine").value(),
            (std::vector<std::string>{"state-1", "wrong-checkpoint-300-1"}));
  EXPECT_EQ(ListNames(path_ + "/history").value(), std::vector<std::string>{"heads"});
  {
    node::DurableState node = StartAt(kBase);
    EXPECT_EQ(node.reload_slot, kBase);
    EXPECT_TRUE(node.recovered.files.empty());
    EXPECT_EQ(RowsOf(*node.state, 0), RowsOf(TableAt(kBase), 0));
    Prune(&node);
    Spoil(&node);  // as if the replay had made the same mistake
  }
  const node::DurableState node = StartAt(kTip);
  EXPECT_EQ(node.reload_slot, 0);
  EXPECT_EQ(RowsOf(*node.state, kBase), RowsOf(TableAt(kTip), kBase));
  EXPECT_FALSE(std::filesystem::exists(path_ + "/wrong-state"));
  EXPECT_EQ(LastWrongCheckpoint(path_), kBase);
}

}  // namespace
}  // namespace cairn::storage
