#include <gtest/gtest.h>

#include <chrono>
#include <random>
#include <string>
#include <thread>

#include "storage/files/files.h"
#include "storage/state/state_eraser.h"
#include "tests/unit/storage/await_rocksdb.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

/// The parameter is the size of a value. Large ones lie in files of their own.
class StateShrinkTest : public ::testing::TestWithParam<std::size_t> {
 protected:
  static constexpr std::size_t kBytes = std::size_t{4} << 20;

  StateShrinkTest() {
    for (std::size_t number = 0; number < count_; ++number) {
      state_->Put(KeyOf(number), ValueOf(number));
    }
    EXPECT_TRUE(state_->Flush().ok());
    for (std::size_t number = 1; number < count_; ++number) {
      state_->Erase(KeyOf(number));
    }
    state_->EndBlock();
  }

  static std::string KeyOf(std::size_t number) { return "s" + std::to_string(number); }
  /// It does not compress.
  static std::string ValueOf(std::size_t number) {
    std::minstd_rand random(static_cast<unsigned>(number) + 1);
    std::string value(GetParam(), '\0');
    for (char& byte : value) {
      byte = static_cast<char>(random() >> 8);
    }
    return value;
  }
  void Shrink(std::uint64_t live_bytes) {
    for (StateEraser shrinker(state_.get(), StateEraser::Shrink{live_bytes}); !shrinker.Poll();) {
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
  }
  [[nodiscard]] std::uint64_t Space() const {
    AwaitRocksDb();
    return SpaceOf(path_);
  }
  void Reopen() {
    state_.reset();
    state_ = State::Open(path_, {}).value();
  }

  TempDirectory directory_;
  std::string path_ = directory_.Sub("node");
  std::size_t count_ = kBytes / GetParam();
  std::unique_ptr<State> state_ = State::Open(path_, {}).value();
};

TEST_P(StateShrinkTest, ErasedRowsGiveTheirSpaceBackWithoutFurtherWrites) {
  Shrink(GetParam());
  EXPECT_LT(Space(), kBytes / 8);
  Reopen();
  EXPECT_EQ(state_->Get(KeyOf(0)), ValueOf(0));
  EXPECT_EQ(state_->Get(KeyOf(1)), std::nullopt);
}

TEST_P(StateShrinkTest, FilesThatAreNoLargerThanTheLiveDataAreLeftAlone) {
  Shrink(kBytes);
  EXPECT_GE(Space(), count_ * GetParam());
}

TEST_P(StateShrinkTest, TheStateIsWrittenMeanwhileAndItMayBeCancelled) {
  for (std::size_t number = 1; number < 20; ++number) {
    StateEraser shrinker(state_.get(), StateEraser::Shrink{0});
    ASSERT_TRUE(state_->Flush().ok());
    (void)shrinker.Poll();
    state_->Put(KeyOf(number), ValueOf(number));
    ASSERT_TRUE(state_->Flush().ok());
  }
  Reopen();
  for (std::size_t number = 0; number < 21; ++number) {
    EXPECT_EQ(state_->Get(KeyOf(number)).value_or(""), number < 20 ? ValueOf(number) : "");
  }
}

INSTANTIATE_TEST_SUITE_P(Values, StateShrinkTest, ::testing::Values(1000, 100'000));

}  // namespace
}  // namespace cairn::storage
