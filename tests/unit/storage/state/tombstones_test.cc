// The cost of reading a queue or a lock, counted in the tombstones that RocksDB skips.

#include <gtest/gtest.h>

#include <random>
#include <thread>

#include "core/kv/range.h"
#include "core/kv/store.h"
#include "core/kv/table_rows.h"
#include "rocksdb/perf_context.h"
#include "storage/state/state_eraser.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

class TombstonesTest : public ::testing::Test {
 protected:
  static constexpr unsigned kDrained = 90'000;

  TombstonesTest() { Restart(); }
  void Restart() {
    state_.reset();
    state_ = State::Open(dir_.path(), {.is_scanned = true}).value();
    store_.emplace(state_.get());
  }
  static std::string Item(std::uint64_t number) {
    return "q/" + std::to_string(1'000'000 + number);
  }
  /// Leaves one key, and the tombstones of the others in the overlay.
  void FillAndDrain() {
    for (unsigned number = 0; number <= kDrained; ++number) {
      store_->Put(Item(number), "", 0, {1, 2});
      // RocksDB counts a step over a plain row, but not over a single merge operand.
      const std::string row = kv::kEntryPrefix + Item(number);
      state_->Put(row, state_->GetLatest(row).value());
    }
    ASSERT_TRUE(state_->Flush().ok());
    for (unsigned number = 0; number < kDrained; ++number) {
      store_->Erase(Item(number));
    }
  }
  /// Reads the whole prefix, which must hold that one key. Returns the rows that RocksDB has passed, which
  /// include those that an overlay hides.
  std::uint64_t StepsToRead(const std::string& key = Item(kDrained)) {
    rocksdb::PerfContext& counters = *rocksdb::get_perf_context();
    counters.Reset();
    std::vector<std::string> keys;
    const auto add = [&](const kv::EntryView& entry) {
      keys.emplace_back(entry.key);
      return true;
    };
    for (std::string from = "q/"; !from.empty();) {
      from = store_->ScanSome(from, "q0", add, {.most_erased = kv::PartLimits().tombstones});
    }
    EXPECT_EQ(keys, std::vector{key});
    return counters.internal_key_skipped_count + counters.internal_delete_skipped_count +
           counters.internal_merge_count;
  }
  static void Finish(StateEraser* eraser, Micros now) {
    while (!eraser->Poll(now)) {
      ASSERT_FALSE(eraser->is_deferred());
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
  }

  TempDirectory dir_{MemoryDirectory()};
  std::unique_ptr<State> state_;
  std::optional<kv::Store> store_;
};

TEST_F(TombstonesTest, OnlyTheFirstReadOfADrainedQueuePassesItsKeys) {
  FillAndDrain();
  for (const char* const where : {"in the overlay", "in tables"}) {
    EXPECT_GE(StepsToRead(), kDrained - 100) << where;
    EXPECT_LE(StepsToRead(), 3U) << where;
    ASSERT_TRUE(state_->Flush().ok());
    Restart();
  }
}

TEST_F(TombstonesTest, AMuchUsedLockStaysCheap) {
  FillAndDrain();
  ASSERT_TRUE(state_->Flush().ok());
  EXPECT_GE(StepsToRead(), kDrained - 100);
  store_->Erase(Item(kDrained));
  std::minstd_rand random(1);
  for (int round = 0; round < 3000; ++round) {
    const std::string holder = Item(random() % kDrained);
    store_->Put(holder, "", 0, {1, 2});
    ASSERT_LE(StepsToRead(holder), 10U) << round;
    store_->Erase(holder);
  }
}

TEST_F(TombstonesTest, AReadHasThemCompactedAtABoundedRate) {
  {
    StateEraser eraser(state_.get(), StateEraser::Tombstones{});
    FillAndDrain();
    eraser.Poll(kSecond);
    EXPECT_TRUE(eraser.is_deferred()) << "nobody has read them";
    EXPECT_GE(StepsToRead(), kDrained - 100);
    Finish(&eraser, 2 * kSecond);
    FillAndDrain();
    EXPECT_GE(StepsToRead(), kDrained - 100);
    eraser.Poll(4 * kSecond);
    EXPECT_TRUE(eraser.is_deferred());
    Finish(&eraser, 60 * kSecond);
  }
  Restart();
  EXPECT_LE(StepsToRead(), 3U);
}

}  // namespace
}  // namespace cairn::storage
