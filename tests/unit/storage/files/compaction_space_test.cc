#include "storage/files/compaction_space.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "storage/files/background_work.h"
#include "storage/files/files.h"
#include "storage/state/state.h"
#include "tests/unit/storage/await_rocksdb.h"
#include "tests/unit/storage/chains.h"
#include "tests/unit/storage/filling_disk.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

/// Compactions may write 20 KB to its disk.
class CompactionSpaceTest : public ::testing::Test {
 protected:
  CompactionSpaceTest() { disk_->free_bytes = 320'000; }

  std::string RandomBytes(std::size_t count) {
    std::string bytes(count, '\0');
    std::ranges::generate(bytes, [this] { return static_cast<char>(random_()); });
    return bytes;
  }
  /// Returns a ledger whose blocks from slot 2 to `tip` have 10 KB each.
  std::unique_ptr<Ledger> FilledLedger(Slot tip) {
    Ledger::Options options = Ours();
    options.env = env_.get();
    auto ledger = Ledger::Open(dir_.path(), Genesis(), options).value();
    for (BlockPtr block =
             chain::Seal(1, Genesis()->hash, 1000, {MakeVersionRequest(kSecondVersion)});
         block->slot() <= tip; block = Extend(block, RandomBytes(10'000))) {
      ledger->Commit(Decide(3, {block}));
    }
    return ledger;
  }

  std::mt19937 random_{1};
  TempDirectory dir_{MemoryDirectory()};
  std::shared_ptr<FillingDisk> disk_ = std::make_shared<FillingDisk>();
  std::unique_ptr<rocksdb::Env> env_ = rocksdb::NewCompositeEnv(disk_);
};

TEST_F(CompactionSpaceTest, CompactionsLeaveTheFloorAndSpaceForWrites) {
  EXPECT_EQ(SpaceForCompactions(0), 0U);
  EXPECT_EQ(SpaceForCompactions(kDiskFloorBytes) >> 20, 8U);
  EXPECT_EQ(SpaceForCompactions(kDiskReserveBytes) >> 20, 128U);
  EXPECT_EQ(SpaceForCompactions(kDiskReserveBytes + (1000U << 20)) >> 20, 628U);
}

TEST_F(CompactionSpaceTest, AStateIsWrittenWhileItsCompactionWaitsForSpace) {
  disk_->free_bytes = 0;
  const std::uint64_t errors = BackgroundErrorCount();
  auto state = State::Open(dir_.path(), {.env = env_.get()}).value();
  for (int table = 0; table < 150; ++table) {
    state->Put("row", RandomBytes(10'000));
    ASSERT_TRUE(state->Flush().ok());
  }
  EXPECT_EQ(state->LevelZeroTables(), 150);
  disk_->free_bytes = kDiskRoomBytes;
  AwaitRocksDb();
  EXPECT_EQ(state->LevelZeroTables(), 0);
  EXPECT_EQ(BackgroundErrorCount(), errors);
  EXPECT_TRUE(State::Close(std::move(state)));
}

TEST_F(CompactionSpaceTest, SmallTablesDoNotPileUpWhileTheCompactionWaitsForSpace) {
  disk_->free_bytes = 8'000'000;
  auto state = State::Open(dir_.path(), {.env = env_.get()}).value();
  for (int row = 0; row < 1000; ++row) {
    state->Put("row" + std::to_string(row), RandomBytes(1000));
  }
  for (int row = 0; row < 150; ++row) {
    state->Erase("row" + std::to_string(row));
    state->Put("position", std::to_string(row));
    ASSERT_TRUE(state->Flush().ok());
    ASSERT_LE(state->LevelZeroTables(), 100);
  }
  EXPECT_EQ(state->Get("position"), "149");
  EXPECT_EQ(state->Get("row7"), std::nullopt);
  EXPECT_TRUE(state->Get("row150").has_value());
  EXPECT_TRUE(State::Close(std::move(state)));
}

TEST_F(CompactionSpaceTest, ALedgerCommitsAndPrunesWhileItsCompactionWaitsForSpace) {
  const auto ledger = FilledLedger(400);
  EXPECT_GT(ledger->LevelZeroTables(), 36) << "RocksDB's default stops writes there";
  // This allows 1 MB. The pruned blocks have 4 MB, but their estimate omits the last one of each table.
  disk_->free_bytes = 16'000'000;
  ledger->MoveBase(400, Genesis()->hash);
  EXPECT_TRUE(ledger->AwaitReclaim().ok());
  EXPECT_LE(ListFiles(dir_.Sub("ledger"), ".sst")->size(), 3U);
  EXPECT_TRUE(ledger->Read(400).ok());
}

TEST_F(CompactionSpaceTest, APruneDoesNotCopyKeptBlocksThatDoNotFit) {
  const auto ledger = FilledLedger(10);
  ledger->MoveBase(3, Genesis()->hash);
  EXPECT_NE(ledger->AwaitReclaim().message().find("No space left"), std::string::npos);
  disk_->free_bytes = kDiskRoomBytes;
  ledger->MoveBase(4, Genesis()->hash);
  EXPECT_TRUE(ledger->AwaitReclaim().ok());
}

}  // namespace
}  // namespace cairn::storage
