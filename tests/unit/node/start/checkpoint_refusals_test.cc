// The system fails at each call that puts a checkpoint into checkpoints/. If all later calls fail too, the
// folder is as a kill leaves it. The order of the calls shows what a power loss may leave.

#include <gtest/gtest.h>

#include <algorithm>
#include <cerrno>
#include <functional>
#include <string>
#include <vector>

#include "refusals/refuse.h"
#include "storage/checkpoints/checkpoint_builder.h"
#include "storage/checkpoints/checkpoint_folder.h"
#include "tests/unit/core/checkpoint/checkpoint_stage.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

class CheckpointRefusalsTest : public testing::Test {
 protected:
  /// Lets `count` calls fail from each call of `store` on. Returns a letter for each run of calls that
  /// write (w), sync (s), read (r) or rename (n).
  std::string FailEach(const std::function<Status()>& store, std::uint64_t count) {
    std::string steps;
    for (std::uint64_t from = 1;; ++from) {
      EXPECT_TRUE(DeleteTree(CheckpointFolder(temp_.path())).ok());
      RefuseCalls(temp_.path().c_str(), EIO, from, count);
      const Status status = store();
      const std::string call = FirstRefused();
      RefuseNothing();
      if (call.empty()) {
        EXPECT_TRUE(status.ok());
        return steps;
      }
      EXPECT_TRUE(status.ok() || status.code() == Code::kOther) << call << ": " << status.message();
      for (const auto& [name, letter] : {std::pair{"write", 'w'}, std::pair{"fsync", 's'},
                                         std::pair{"pread", 'r'}, std::pair{"rename", 'n'}}) {
        if (call.find(name) != std::string::npos) {
          EXPECT_FALSE(status.ok()) << call;
          steps.append(steps.ends_with(letter) ? 0 : 1, letter);
        }
      }
      ExpectAWholeFileOrNone(status.ok());
      EXPECT_TRUE(store().ok());
      ExpectAWholeFileOrNone(true);
    }
  }

  void ExpectAWholeFileOrNone(bool stored) {
    ASSERT_TRUE(DeleteUnfinishedCheckpoints(temp_.path()).ok());
    const std::vector<std::string> names = ListFiles(CheckpointFolder(temp_.path()), "").value();
    if (stored || !names.empty()) {
      EXPECT_EQ(names, std::vector<std::string>{"16"});
      EXPECT_TRUE(ReadFile(CheckpointPath(temp_.path(), 16)) == bytes_);
    }
  }

  const TempDirectory temp_{MemoryDirectory()};
  const checkpoint::CheckpointStage stage_{16, 20'000};
  const std::string bytes_ = stage_.File();
};

TEST_F(CheckpointRefusalsTest, AWrittenFileIsSyncedAndReadBackBeforeItGetsItsName) {
  const auto store = [this] {
    return CheckpointBuilder::Write(temp_.path(), stage_.source()).status();
  };
  EXPECT_EQ(FailEach(store, 1), "swsrns");
  EXPECT_EQ(FailEach(store, 1000), "swsrns");
}

TEST_F(CheckpointRefusalsTest, AFetchedFileIsSyncedAndReadBackBeforeItGetsItsName) {
  const checkpoint::FileReader peer = checkpoint::FileReader::FromString(bytes_).value();
  const auto store = [&] {
    const auto file = CheckpointBuilder::Begin(temp_.path(), peer.index());
    Status status = file.status();
    for (std::size_t part = 0; status.ok() && part < peer.index()->part_count(); ++part) {
      status = file.value()->PutPart(part, peer.ReadPart(part).value());
    }
    return status.ok() ? file.value()->Finish().status() : status;
  };
  EXPECT_EQ(FailEach(store, 1), "swsrns");
  EXPECT_EQ(FailEach(store, 1000), "swsrns");
}

}  // namespace
}  // namespace cairn::storage
