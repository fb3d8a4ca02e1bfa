// The state on a disk that loses unsynced data, stops in the middle, or fails.

#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <mutex>

#include "storage/files/files.h"
#include "storage/state/state.h"
#include "storage/state/state_files.h"
#include "storage/state/state_writer.h"
#include "tests/unit/storage/await_rocksdb.h"
#include "tests/unit/storage/state/state_life.h"

namespace cairn::storage {
namespace {

using Bytes = ForgetfulFileSystem::Bytes;
using Names = ForgetfulFileSystem::Names;
/// The last block that the state holds. The test fails if the block is not whole.
int WholeBlock(const State& state) {
  const std::string number = state.Get("key0").value_or("0");
  for (int key = 1; key < kKeys; ++key) {
    EXPECT_EQ(state.Get("key" + std::to_string(key)).value_or("0"), number);
  }
  int fillers = 0;
  state.Scan("filler", "fillez", [&fillers](std::string_view, std::string_view) {
    ++fillers;
    return true;
  });
  EXPECT_EQ(fillers, std::min(std::stoi(number), kFillers));
  return std::stoi(number);
}

/// The disk before one of its changes, and the range of blocks that it may hold.
struct CrashImage {
  std::string operation;
  ForgetfulFileSystem::Moment moment;
  int written = 0;  // The state was flushed up to this block.
  int applied = 0;  // No later block was applied.
};

/// Applies blocks with occasional flushes, enough for RocksDB to merge its files.
std::vector<CrashImage> RunAndWreck(const std::string& directory, std::size_t filler_bytes = 200) {
  std::vector<CrashImage> wrecks;
  std::mutex mutex;
  int written = 0;
  int applied = 0;
  StateLife life(directory);
  life.disk().BeforeEach([&](const std::string& operation) {
    const std::lock_guard<std::mutex> lock(mutex);
    wrecks.push_back({operation, life.disk().Now(), written, applied});
  });
  State::Options options;
  options.overlay_bytes = 12'000;
  life.Open(options);
  for (int number = 1; number <= 40; ++number) {
    {
      const std::lock_guard<std::mutex> lock(mutex);
      applied = number;
    }
    life.Apply(number, filler_bytes);
    if (number % 7 == 0) {
      EXPECT_TRUE(life.state().Flush().ok());
      const std::lock_guard<std::mutex> lock(mutex);
      written = number;
    }
  }
  AwaitRocksDb();
  return wrecks;
}

int Count(const std::vector<CrashImage>& wrecks, const std::string& operation) {
  int count = 0;
  for (const CrashImage& wreck : wrecks) {
    count += wreck.operation.starts_with(operation) ? 1 : 0;
  }
  return count;
}

/// A power loss at any of these changes leaves a whole block, and all that was taken in.
void LosePower(const TempDirectory& dir, const std::vector<CrashImage>& wrecks) {
  const std::vector<std::pair<Bytes, Names>> ways = {
      {Bytes::kLost, Names::kLost}, {Bytes::kTorn, Names::kKept}, {Bytes::kKept, Names::kKept},
      {Bytes::kKept, Names::kLost}, {Bytes::kLost, Names::kKept}, {Bytes::kTorn, Names::kLost}};
  for (std::size_t i = 0; i < wrecks.size(); ++i) {
    SCOPED_TRACE(wrecks[i].operation);
    const auto& [bytes, names] = ways[i % ways.size()];
    const auto image = wrecks[i].moment.After(bytes, names);
    Restore(image, dir.Sub("state"));
    StateLife life(dir.path(), image);
    life.Open();
    ASSERT_FALSE(testing::Test::HasFatalFailure());
    const int block = WholeBlock(life.state());
    EXPECT_GE(block, wrecks[i].written);
    EXPECT_LE(block, wrecks[i].applied);
    life.Apply(block + 1);  // The state still works.
    ASSERT_TRUE(life.state().Flush().ok());
    EXPECT_EQ(WholeBlock(life.state()), block + 1);
  }
}

TEST(StateCrashTest, APowerLossAtAnyChangeLeavesAWholeBlockAndAllThatWasTakenIn) {
  const TempDirectory dir;
  const std::vector<CrashImage> wrecks = RunAndWreck(dir.path());
  ASSERT_GT(Count(wrecks, "link "), 4);    // Files were ingested,
  ASSERT_GT(Count(wrecks, "delete "), 3);  // and merged.
  LosePower(dir, wrecks);
}

TEST(StateCrashTest, APowerLossAmongLargeValuesLeavesAWholeBlockAndAllThatWasTakenIn) {
  const TempDirectory dir;
  const std::vector<CrashImage> wrecks = RunAndWreck(dir.path(), 12 * kMinBlobBytes);
  ASSERT_EQ(Count(wrecks, "link "), 0);
  ASSERT_GT(Count(wrecks, "delete "), 3);
  LosePower(dir, wrecks);
}

TEST(StateCrashTest, ZeroesInThePlaceOfLostBytesAreNeverBelieved) {
  const TempDirectory dir;
  const std::vector<CrashImage> wrecks = RunAndWreck(dir.path());
  const std::vector<Bytes> ways = {Bytes::kZeroed, Bytes::kHead, Bytes::kTail};
  for (std::size_t i = 0; i < wrecks.size(); i += 3) {
    SCOPED_TRACE(wrecks[i].operation);
    const auto image = wrecks[i].moment.After(ways[i / 3 % ways.size()], Names::kKept);
    Restore(image, dir.Sub("state"));
    StateLife life(dir.path(), image);
    if (const Status opened = life.TryOpen(); opened.ok()) {
      EXPECT_GE(WholeBlock(life.state()), wrecks[i].written);
    } else {
      EXPECT_EQ(opened.code(), Code::kIntegrity) << opened.message();
    }
  }
}

std::vector<std::string> TableFiles(const std::string& directory) {
  AwaitRocksDb();
  std::vector<std::string> files;
  for (const auto& entry : std::filesystem::directory_iterator(directory)) {
    if (entry.path().extension() == ".sst") {
      files.push_back(entry.path());
    }
  }
  return files;
}

TEST(StateCrashTest, WhatACrashLeftOfTheWritersWorkIsRemovedAndNeverWrittenTo) {
  const TempDirectory dir;
  {
    StateLife life(dir.path());
    life.Open();
    life.Apply(1);
    ASSERT_TRUE(life.state().Flush().ok());
  }
  // The crash came while the file had both names.
  ASSERT_EQ(TableFiles(dir.Sub("state")).size(), 1U);
  const std::string incoming = IncomingFilePath(dir.Sub("state"));
  std::filesystem::create_hard_link(TableFiles(dir.Sub("state")).front(), incoming);
  {
    StateLife life(dir.path());
    life.Open();
    EXPECT_FALSE(std::filesystem::exists(incoming));
    std::filesystem::create_hard_link(TableFiles(dir.Sub("state")).front(), incoming);
    life.Apply(2);
    ASSERT_TRUE(life.state().Flush().ok());
    EXPECT_TRUE(life.state().VerifyFiles().ok());
  }
  StateLife life(dir.path());
  life.Open();
  EXPECT_EQ(WholeBlock(life.state()), 2);
}

TEST(StateCrashDeathTest, AWriteThatFailsInTheBackgroundStopsTheProcess) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const TempDirectory dir;
  const auto run = [&dir](const auto& fail) {
    StateLife life(dir.path());
    life.Open({.overlay_bytes = 2000});
    fail(&life.disk());
    for (int number = 1; number < 2000; ++number) {
      life.Apply(number);
    }
  };
  EXPECT_EXIT(run([](ForgetfulFileSystem* disk) { disk->FailWrites(".sst"); }),
              testing::ExitedWithCode(1), "could not write the state .*no space left.*replayed");
  EXPECT_EXIT(run([](ForgetfulFileSystem* disk) { disk->FailSyncs(".sst"); }),
              testing::ExitedWithCode(1), "could not write the state .*input/output error");
}

void DamageTables(const std::string& directory) {
  for (const std::string& file : TableFiles(directory)) {
    FlipBit(file, 10);
  }
}

/// Makes a state of one block, damages its files, opens it again and does `what`. The exit code
/// tells whether the damage was reported.
template <typename What>
void LiveOnDamage(const std::string& directory, std::size_t overlay_bytes, const What& what) {
  std::filesystem::remove_all(directory + "/state");
  {
    StateLife life(directory);
    life.Open();
    life.Apply(1);
    ASSERT_TRUE(life.state().Flush().ok());
  }
  DamageTables(directory + "/state");
  StateLife life(directory);
  State::Options options;
  options.overlay_bytes = overlay_bytes;
  options.on_damage = [](const Status& why) {
    std::fprintf(stderr, "told: %s\n", why.message().c_str());
    ::_exit(why.code() == Code::kIntegrity ? 42 : 43);
  };
  life.Open(options);
  what(&life);
}

TEST(StateCrashDeathTest, DamageThatAReadMeetsIsToldAndNotServed) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const TempDirectory dir;
  EXPECT_EXIT(
      LiveOnDamage(dir.path(), 2000, [](StateLife* life) { (void)life->state().Get("key1"); }),
      testing::ExitedWithCode(42), "told: could not read the state .*/state.*damaged");
}

TEST(StateCrashDeathTest, DamageThatAMergeMeetsIsToldAtTheEndOfABlock) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const TempDirectory dir;
  EXPECT_EXIT(LiveOnDamage(dir.path(), 2000,
                           [](StateLife* life) {
                             for (int number = 2; number < 2000; ++number) {
                               life->Apply(number);
                             }
                           }),
              testing::ExitedWithCode(42), "told: could not write the state .*/state.*damaged");
}

TEST(StateCrashTest, VerifyingTheFilesFindsWhatNobodyHasRead) {
  const TempDirectory dir;
  StateLife life(dir.path());
  life.Open();
  for (int number = 1; number <= 3; ++number) {
    life.Apply(number);
    ASSERT_TRUE(life.state().Flush().ok());
  }
  EXPECT_TRUE(life.state().VerifyFiles().ok());
  DamageTables(dir.Sub("state"));
  const Status verified = life.state().VerifyFiles();
  EXPECT_EQ(verified.code(), Code::kIntegrity);
  EXPECT_NE(verified.message().find(dir.Sub("state")), std::string::npos) << verified.message();
}

TEST(StateCrashTest, VerifyingTheFilesFindsADamagedLargeValue) {
  constexpr std::size_t kLarge = 3'000'000;
  const TempDirectory dir;
  StateLife life(dir.path());
  life.Open();
  for (int number = 1; number <= 3; ++number) {
    life.Apply(number, kLarge);
    ASSERT_TRUE(life.state().Flush().ok());
  }
  AwaitRocksDb();
  std::size_t read = 0;
  const auto count = [&read](std::size_t bytes) {
    read += bytes;
    return true;
  };
  EXPECT_TRUE(life.state().VerifyFiles(count).ok());
  EXPECT_GE(read, 3 * kLarge);
  EXPECT_LT(read, 3 * kLarge + 10'000);
  const Result<std::vector<std::string>> files = ListFiles(dir.Sub("state"), ".blob");
  ASSERT_TRUE(files.ok() && !files->empty());
  FlipBit(dir.Sub("state/") + files->back(), 1'000);
  EXPECT_EQ(life.state().VerifyFiles().code(), Code::kIntegrity);
}

TEST(StateCrashTest, ARebuildThatEndsWritesWhatItHas) {
  const TempDirectory dir;
  ForgetfulFileSystem::Image durable;
  {
    StateLife life(dir.path());
    life.Open({.overlay_bytes = 10'000});
    life.state().SetRebuilding(true);
    for (int number = 1; number <= 60; ++number) {
      life.Apply(number);
    }
    life.state().SetRebuilding(false);
    life.Apply(61);
    ASSERT_TRUE(life.state().Flush().ok());
    durable = life.disk().Durable();
  }
  Restore(durable, dir.Sub("state"));
  StateLife life(dir.path(), durable);
  life.Open();
  EXPECT_EQ(WholeBlock(life.state()), 61);
}

}  // namespace
}  // namespace cairn::storage
