#include "storage/files/pacing.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/inotify.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "base/system/clock.h"
#include "rocksdb/env.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

constexpr std::size_t kPacedFileBytes = std::size_t{4} << 20;

/// The inflow has times far in the future, so pacing lasts however slowly the test runs.
class PacingTest : public ::testing::Test {
 protected:
  PacingTest() { std::ofstream(path_) << std::string(kPacedFileBytes, 'x'); }
  ~PacingTest() override { RecordCommittedBytes(0, 0); }

  /// Commits so many MiB a second for three seconds.
  void Commit(std::size_t rate) {
    for (int i = 0; i < 3'000; ++i) {
      RecordCommittedBytes((rate << 20) / 1'000, now_ += 1'000);
    }
  }
  /// Deletes the file as RocksDB does, and returns whether it was shortened.
  bool DeletesInSteps() {
    const FileDescriptor events(::inotify_init1(IN_NONBLOCK));
    EXPECT_GE(::inotify_add_watch(events.get(), path_.c_str(), IN_MODIFY), 0);
    EXPECT_TRUE(PacedEnv()->DeleteFile(path_).ok());
    EXPECT_FALSE(std::filesystem::exists(path_));
    inotify_event event{};
    return ::read(events.get(), &event, sizeof(event)) > 0 && (event.mask & IN_MODIFY) != 0;
  }

  const TempDirectory dir_;
  const std::string path_ = dir_.Sub("000007.sst");
  Micros now_ = system::MonotonicNow() + 3'600 * kSecond;
};

TEST_F(PacingTest, ThePaceFollowsTheInflowAndEndsWithoutCommits) {
  Commit(1);
  EXPECT_EQ(TimePerMebibyte(now_), kSecond / 64);
  Commit(100);
  EXPECT_NEAR(static_cast<double>(TimePerMebibyte(now_)), 1'250, 20) << "800 MiB a second";
  Commit(1);
  EXPECT_EQ(TimePerMebibyte(now_), kSecond / 64);
  EXPECT_EQ(TimePerMebibyte(now_ + kSecond / 4), 0U);
}

TEST_F(PacingTest, ATrickleOfCommitsHardlySlowsBackgroundWork) {
  for (int i = 0; i < 100; ++i) {
    RecordCommittedBytes(2'000, now_ += kSecond / 20);
  }
  EXPECT_GT(TimePerMebibyte(now_), 0U);
  EXPECT_LT(TimePerMebibyte(now_), kSecond / 500);
}

TEST_F(PacingTest, AFileShrinksInStepsWhileTheNodeCommits) {
  Commit(1);
  EXPECT_TRUE(DeletesInSteps());
}

TEST_F(PacingTest, AnIdleNodeDeletesAtOnce) { EXPECT_FALSE(DeletesInSteps()); }

TEST_F(PacingTest, AFileWithAnotherLinkStaysWhole) {
  Commit(1);
  std::filesystem::create_hard_link(path_, dir_.Sub("copy"));
  EXPECT_FALSE(DeletesInSteps());
  EXPECT_EQ(std::filesystem::file_size(dir_.Sub("copy")), kPacedFileBytes);
}

TEST_F(PacingTest, AFileWithAnOpenReaderStaysWhole) {
  Commit(1);
  const FileDescriptor reader(::open(path_.c_str(), O_RDONLY));
  EXPECT_FALSE(DeletesInSteps());
  EXPECT_EQ(::lseek(reader.get(), 0, SEEK_END), static_cast<off_t>(kPacedFileBytes));
}

}  // namespace
}  // namespace cairn::storage
