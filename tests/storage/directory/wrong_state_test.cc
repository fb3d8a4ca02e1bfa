#include "storage/directory/wrong_state.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "storage/checkpoints/checkpoint_folder.h"
#include "tests/storage/base_stage.h"

namespace cairn::storage {
namespace {

class WrongStateTest : public BaseStage {
 protected:
  /// Leaves a state with a row that no block has made, and its checkpoint.
  WrongStateTest() {
    node::DurableState node = StartAt(kBase);
    Spoil(&node);
    CheckpointTaker taker(path_, kBase, node.state.get(), node.ledger.get(),
                          node.history->Levels());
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
  ASSERT_TRUE(SetAsideWrongState(path_, kBase).ok());
  EXPECT_EQ(ListNames(path_ + "/quarantine").value(),
            (std::vector<std::string>{"state-1", "wrong-checkpoint-300-1"}));
  EXPECT_EQ(ListNames(path_ + "/history").value(), std::vector<std::string>{"heads"});
  {
    node::DurableState node = StartAt(kBase);
    EXPECT_EQ(node.reloads_at, kBase);
    EXPECT_TRUE(node.recovered.files.empty());
    EXPECT_EQ(RowsOf(*node.state, 0), RowsOf(TableAt(kBase), 0));
    Prune(&node);
    Spoil(&node);  // as if the replay had made the same mistake
  }
  const node::DurableState node = StartAt(kTip);
  EXPECT_EQ(node.reloads_at, 0);
  EXPECT_EQ(RowsOf(*node.state, kBase), RowsOf(TableAt(kTip), kBase));
  EXPECT_FALSE(std::filesystem::exists(path_ + "/wrong-state"));
  EXPECT_EQ(LastWrongCheckpoint(path_), kBase);
}

}  // namespace
}  // namespace cairn::storage
