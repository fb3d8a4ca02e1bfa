#include "storage/state/state_eraser.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <random>
#include <string>
#include <thread>

#include "storage/files/files.h"
#include "tests/unit/storage/await_rocksdb.h"
#include "tests/unit/storage/interrupted_reads.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

/// The parameter is the size of a value. Large values are stored in blob files.
class StateEraserTest : public ::testing::TestWithParam<std::size_t> {
 protected:
  StateEraserTest() {
    for (unsigned number = 1; number <= 20; ++number) {
      state_->Put("s" + std::to_string(number), ValueOf(number));
    }
    EXPECT_TRUE(state_->Flush().ok());
    state_->Erase("s1");
    state_->EndBlock();
  }

  /// The value does not compress.
  static std::string ValueOf(unsigned number) {
    std::mt19937 random(number);
    std::string value(GetParam(), '\0');
    std::ranges::generate(value, [&random] { return static_cast<char>(random()); });
    return value;
  }
  [[nodiscard]] bool IsInAFile(unsigned number) const {
    const std::string folder = path_ + "/state/";
    return std::ranges::any_of(ListNames(folder).value(), [&](const std::string& name) {
      const Result<std::string> bytes = ReadSmallFile(folder + name, std::size_t{64} << 20);
      return bytes.ok() && bytes->find(ValueOf(number).substr(16, 32)) != std::string::npos;
    });
  }
  static bool EndsWithin(StateEraser* eraser, int polls) {
    for (; polls > 0 && !eraser->Poll(); --polls) {
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    return polls > 0;
  }

  TempDirectory directory_;
  std::string path_ = directory_.Sub("node");
  InterruptedReads reads_;
  std::unique_ptr<State> state_ = State::Open(path_, {.env = reads_.env()}).value();
};

TEST_P(StateEraserTest, WaitsForAnOlderSnapshotAndThenErasesASingleValue) {
  auto snapshot = state_->Snapshot();
  StateEraser eraser(state_.get(), 7);
  EXPECT_FALSE(EndsWithin(&eraser, 200));
  AwaitRocksDb();
  EXPECT_TRUE(IsInAFile(1));
  EXPECT_EQ(StateEraser::LastErasedBase(*state_), 0U);
  snapshot.reset();
  ASSERT_TRUE(EndsWithin(&eraser, 60'000));
  EXPECT_FALSE(IsInAFile(1));
  AwaitRocksDb();
  EXPECT_TRUE(IsInAFile(2));
  EXPECT_EQ(state_->Get("s2"), ValueOf(2));
  EXPECT_EQ(StateEraser::LastErasedBase(*state_), 7U);
}

TEST_P(StateEraserTest, DeletesTheFilesThatAReadKeptDuringTheCompaction) {
  state_.reset();  // Its cache would answer the read.
  state_ = State::Open(path_, {.env = reads_.env()}).value();
  state_->Erase("s1");
  state_->EndBlock();
  StateEraser eraser(state_.get(), 7);
  InterruptedReads::DuringNextRead([&eraser] { EXPECT_FALSE(EndsWithin(&eraser, 300)); });
  EXPECT_EQ(state_->Get("s2"), ValueOf(2));
  ASSERT_TRUE(InterruptedReads::HasRun());
  ASSERT_TRUE(EndsWithin(&eraser, 30'000)) << eraser.DescribeRemainingFiles();
  EXPECT_FALSE(IsInAFile(1));
}

INSTANTIATE_TEST_SUITE_P(Values, StateEraserTest, ::testing::Values(1000, 100'000));

}  // namespace
}  // namespace cairn::storage
