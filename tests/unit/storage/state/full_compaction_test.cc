#include "storage/state/full_compaction.h"

#include <gtest/gtest.h>

#include <thread>

#include "base/common/limits.h"
#include "storage/files/files.h"
#include "storage/state/state_eraser.h"
#include "tests/unit/storage/await_rocksdb.h"
#include "tests/unit/storage/filling_disk.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

class FullMergeTest : public ::testing::Test {
 protected:
  /// Writes two tables with the same keys. `fills`: their overlays count as full, as under load.
  void WriteTables(bool fills) {
    state_ = State::Open(dir_.path(), {.overlay_bytes = fills ? 1U : 1U << 24, .env = env_.get()})
                 .value();
    for (int table = 0; table < 2; ++table) {
      for (std::uint64_t key = 0; key < 5000; ++key) {
        state_->Put(std::to_string(key), std::to_string(key * 0x9e3779b97f4a7c15));
      }
      state_->EndBlock();
      ASSERT_TRUE(state_->Flush().ok());
    }
  }
  static void Await(const std::function<bool()>& holds) {
    while (!holds()) {
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
  }
  void FillDiskDuring(auto* merge) {
    disk_->holds = true;
    Await([&] { return merge->Poll() || disk_->has_held; });
    disk_->free_bytes = kDiskFloorBytes - 1;
    EXPECT_FALSE(merge->Poll());
    disk_->holds = false;
  }
  [[nodiscard]] std::size_t Tables() const {
    AwaitRocksDb();
    return ListFiles(dir_.Sub("state"), ".sst")->size();
  }

  TempDirectory dir_{MemoryDirectory()};
  std::shared_ptr<FillingDisk> disk_ = std::make_shared<FillingDisk>();
  std::unique_ptr<rocksdb::Env> env_ = rocksdb::NewCompositeEnv(disk_);
  std::unique_ptr<State> state_;
};

TEST_F(FullMergeTest, LevelZeroAndItsBaseLevelNeedSpaceAtOnce) {
  const auto largest_mib = [](std::initializer_list<std::uint64_t> levels) {
    rocksdb::ColumnFamilyMetaData files;
    for (const std::uint64_t mib : levels) {
      files.levels.emplace_back(0, mib << 20, std::vector<rocksdb::SstFileMetaData>());
      files.size += mib << 20;
    }
    return PeakCompactionBytes(files, 1) >> 20;
  };
  EXPECT_EQ(largest_mib({10, 20, 30}), 60U);
  EXPECT_EQ(largest_mib({10, 20, 9000}), 512U);
  EXPECT_EQ(largest_mib({700, 300, 9000}), 1000U);
}

TEST_F(FullMergeTest, AShrinkIsCancelledWhenTheDiskFills) {
  WriteTables(false);
  StateEraser shrinker(state_.get(), StateEraser::Shrink{0});
  FillDiskDuring(&shrinker);
  Await([&] { return shrinker.Poll(); });
  EXPECT_EQ(Tables(), 2U);
}

TEST_F(FullMergeTest, AnErasureIsCancelledWhenTheDiskFillsAndEndsWhenSpaceIsFree) {
  WriteTables(false);
  StateEraser eraser(state_.get(), 7);
  FillDiskDuring(&eraser);
  Await([&] { return eraser.Poll() || !eraser.obstacle().empty(); });
  EXPECT_EQ(Tables(), 2U);
  disk_->free_bytes = kDiskRoomBytes;
  Await([&] { return eraser.Poll(); });
  EXPECT_EQ(Tables(), 1U);
}

TEST_F(FullMergeTest, AShrinkWaitsUntilTheStateIsIdle) {
  const Micros under_load = system::MonotonicNow();
  WriteTables(true);
  StateEraser shrinker(state_.get(), StateEraser::Shrink{0});
  EXPECT_FALSE(shrinker.Poll(under_load));
  EXPECT_TRUE(shrinker.is_deferred());
  EXPECT_EQ(Tables(), 2U);
  Await([&] { return shrinker.Poll(system::MonotonicNow() + 5 * kSecond); });
  EXPECT_EQ(Tables(), 1U);
}

TEST_F(FullMergeTest, ABusyStateShrinksIfSpaceIsShort) {
  const Micros under_load = system::MonotonicNow();
  WriteTables(true);
  disk_->free_bytes = kDiskRoomBytes;
  StateEraser shrinker(state_.get(), StateEraser::Shrink{0});
  Await([&] { return shrinker.Poll(under_load) || shrinker.is_deferred(); });
  EXPECT_EQ(Tables(), 1U);
}

}  // namespace
}  // namespace cairn::storage
