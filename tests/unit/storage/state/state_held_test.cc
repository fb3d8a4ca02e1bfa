// The state while its writer is held.

#include <gtest/gtest.h>
#include <malloc.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <mutex>

#include "core/kv/digests.h"
#include "storage/state/state_hasher.h"
#include "tests/unit/storage/state/state_life.h"

namespace cairn::storage {
namespace {

/// Blocks the thread that makes the n-th change of the disk until Open is called.
class Gate {
 public:
  static constexpr int kNobody = -1;
  explicit Gate(int change) : change_(change) {}

  void Pass() {
    std::unique_lock<std::mutex> lock(mutex_);
    if (passed_++ == change_) {
      moved_.notify_all();
      moved_.wait(lock, [this] { return open_; });
    }
  }
  void WaitForSomebody() {
    std::unique_lock<std::mutex> lock(mutex_);
    EXPECT_TRUE(
        moved_.wait_for(lock, std::chrono::minutes(2), [this] { return passed_ > change_; }))
        << "the writer made only " << passed_ << " changes";
  }
  void Open() {
    const std::lock_guard<std::mutex> lock(mutex_);
    open_ = true;
    moved_.notify_all();
  }
  [[nodiscard]] int passed() {
    const std::lock_guard<std::mutex> lock(mutex_);
    return passed_;
  }

 private:
  int change_;
  std::mutex mutex_;
  std::condition_variable moved_;
  int passed_ = 0;
  bool open_ = false;
};

/// Uses all functions of a state that the node's loop uses. The writer must not block them.
void UseAll(State* state, int round) {
  const std::string number = std::to_string(round);
  state->Put("active", number);
  state->Put("both", "active " + number);
  state->Erase("gone");
  state->EndBlock();
  EXPECT_EQ(state->Get("active"), number);
  EXPECT_EQ(state->Get("both"), "active " + number);
  EXPECT_EQ(state->Get("frozen"), "frozen");
  EXPECT_EQ(state->Get("written"), "written");
  EXPECT_EQ(state->Get("gone"), std::nullopt);
  EXPECT_EQ(state->Get("frozen away"), std::nullopt);
  std::vector<std::string> keys;
  state->Scan("", "frozen away", [&keys](std::string_view key, std::string_view) {
    keys.emplace_back(key);
    return true;
  });
  EXPECT_EQ(keys, (std::vector<std::string>{"active", "both", "frozen"}));
}

/// 100 KB of values that nobody reads.
void Fill(State* state, std::size_t value_bytes) {
  for (std::size_t bytes = 0; bytes < 100'000; bytes += value_bytes) {
    state->Put("large" + std::to_string(bytes), std::string(value_bytes, 'x'));
  }
}

/// Uses a state while its writer is blocked at that change. Returns the number of changes so far;
/// if nobody is blocked, these are all changes of one overlay.
int UseWhileHeldAt(int change, std::size_t value_bytes) {
  SCOPED_TRACE(change);
  const TempDirectory dir;
  StateLife life(dir.path());
  State::Options options;
  options.overlay_bytes = 50'000;
  life.Open(options);
  for (const char* key : {"written", "both", "gone", "frozen away"}) {
    life.state().Put(key, "written");
  }
  EXPECT_TRUE(life.state().Flush().ok());
  Gate gate(change);
  life.disk().BeforeEach([&gate](const std::string& operation) {
    // RocksDB deletes its first manifest in the background, in rare runs as late as this.
    if (!operation.starts_with("delete MANIFEST")) {
      gate.Pass();
    }
  });
  life.state().Put("frozen", "frozen");
  life.state().Put("both", "frozen");
  life.state().Erase("frozen away");
  Fill(&life.state(), value_bytes);
  life.state().EndBlock();
  if (change != Gate::kNobody) {
    gate.WaitForSomebody();
  } else {
    // The active overlay is empty, so this only waits for the writer.
    const std::uint64_t generation = life.state().generation();
    EXPECT_TRUE(life.state().Flush().ok());
    EXPECT_EQ(life.state().generation(), generation);
  }
  const int changes = gate.passed();
  for (int round = 0; round < 5; ++round) {
    UseAll(&life.state(), round);
  }
  // The second overlay fills up, and neither call waits for the writer.
  EXPECT_FALSE(life.state().MayWait());
  Fill(&life.state(), value_bytes);
  life.state().EndBlock();
  life.state().DeferMerges(true);
  if (change == 0) {
    EXPECT_TRUE(life.state().MayWait());
  }
  gate.Open();
  Fill(&life.state(), value_bytes);
  EXPECT_TRUE(life.state().Flush().ok());
  UseAll(&life.state(), 5);
  life.disk().BeforeEach({});
  return changes;
}

TEST(StateCrashTest, TheLoopReadsAndAppliesWhileTheWriterIsHeldAtAnyChangeOfTheDisk) {
  for (const std::size_t value_bytes : {1000, 100'000}) {
    const int changes = UseWhileHeldAt(Gate::kNobody, value_bytes);
    ASSERT_GT(changes, 5);
    for (int change = 0; change < changes; ++change) {
      UseWhileHeldAt(change, value_bytes);
    }
  }
}

std::size_t AllocatedBytes() {
#if __GLIBC_PREREQ(2, 33)
  const struct mallinfo2 heap = mallinfo2();
#else
  const struct mallinfo heap = mallinfo();
#endif
  return heap.uordblks + heap.hblkhd;
}

// The delete's overlay is frozen, or is still active because the writer has an earlier one.
TEST(StateMemoryTest, AComparisonDoesNotCopyALargeDelete) {
  constexpr std::size_t kDeletedKeys = 30'000;
  const std::string prefix(1000, 'x');
  for (const bool is_frozen : {true, false}) {
    SCOPED_TRACE(is_frozen);
    const TempDirectory dir;
    StateLife life(dir.path());
    life.Open({.overlay_bytes = 50'000});
    State& state = life.state();
    Gate gate(0);
    life.disk().BeforeEach([&gate](const std::string& operation) {
      if (!operation.starts_with("delete MANIFEST")) {
        gate.Pass();
      }
    });
    Fill(&state, 1000);
    if (!is_frozen) {
      state.EndBlock();
    }
    for (std::size_t key = 0; key < kDeletedKeys; ++key) {
      state.Erase("x" + std::to_string(key) + prefix);
    }
    state.EndBlock();
    gate.WaitForSomebody();
    const std::optional<std::uint64_t> expected =
        kv::DigestState(state, [](std::size_t /*bytes*/) { return true; });

    const std::size_t before = AllocatedBytes();
    std::size_t peak = before;
    std::optional<Result<std::uint64_t>> digest;
    StateHasher hasher(&state);
    for (int polls = 0; !(digest = hasher.Poll()); ++polls) {
      if (is_frozen || polls < 1000) {
        peak = std::max(peak, AllocatedBytes());
      } else {
        gate.Open();
      }
    }
    gate.Open();
    EXPECT_TRUE(state.Flush().ok());
    life.disk().BeforeEach({});
    EXPECT_EQ(digest->value(), expected);
    EXPECT_LT(peak - before, kDeletedKeys * prefix.size() / 4);
  }
}

}  // namespace
}  // namespace cairn::storage
