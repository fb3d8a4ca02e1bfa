#include "node/checkpoints/archive.h"

#include <gtest/gtest.h>

#include <thread>
#include <utility>

#include "formats/backup/frame_reader.h"
#include "tests/unit/base/common/contains.h"
#include "tests/unit/storage/base_stage.h"

namespace cairn::node {
namespace {

class ArchiveTest : public storage::BaseStage {
 protected:
  Status Archive(const DurableState& node, Slot last, bool goes_on = true) const {
    return WriteArchive(folder_, *node.ledger, last, [goes_on](std::size_t) { return goes_on; });
  }
  [[nodiscard]] std::vector<std::string> Names() const {
    return storage::ListNames(folder_).value();
  }
  [[nodiscard]] backup::FileEnd EndOf(const std::string& name) const {
    return backup::ReadFileEnd(backup::MemorySource(name, storage::ReadFile(folder_ + "/" + name)),
                               [](std::uint64_t) {})
        .value();
  }

  std::string folder_ = dir_.Sub("archive");
};

TEST_F(ArchiveTest, EachFileHasTheBlocksFromOneBaseToTheNext) {
  ASSERT_TRUE(PrepareArchiveFolder(folder_).ok());
  ASSERT_TRUE(storage::ReplaceFile(folder_ + "/0-7.cairn.new", "left by a kill").ok());
  {
    DurableState node = StartAt(kBase);
    EXPECT_EQ(Archive(node, kBase, false).code(), Code::kUnavailable);
    EXPECT_TRUE(Names().empty());
    EXPECT_EQ(Archive(node, kBase).message(), "");
    EXPECT_EQ(Archive(node, kBase).message(), "");
    Prune(&node);
  }
  EXPECT_EQ(Archive(StartAt(kTip), kTip).message(), "");
  EXPECT_EQ(Names(), (std::vector<std::string>{"0-300.cairn", "301-330.cairn"}));
  EXPECT_EQ(EndOf("0-300.cairn").hash, chain_[kBase]->hash);
  EXPECT_EQ(EndOf("301-330.cairn").start.parent, chain_[kBase]->hash);
  EXPECT_EQ(EndOf("301-330.cairn").hash, chain_[kTip]->hash);
}

TEST_F(ArchiveTest, NodesThatShareTheFolderLeaveEachOthersDraftsAlone) {
  ASSERT_TRUE(PrepareArchiveFolder(folder_).ok());
  const DurableState node = StartAt(kTip);
  bool met = false;
  const Status written = WriteArchive(folder_, *node.ledger, kBase, [&](std::size_t) {
    if (!std::exchange(met, true)) {
      EXPECT_EQ(PrepareArchiveFolder(folder_).message(), "");
      EXPECT_TRUE(Contains(Archive(node, kBase), "another process is writing"));
      EXPECT_EQ(Archive(node, kTip).message(), "");
    }
    return true;
  });
  EXPECT_EQ(written.message(), "");
  EXPECT_EQ(Names(), (std::vector<std::string>{"0-300.cairn", "0-330.cairn"}));
  EXPECT_EQ(EndOf("0-300.cairn").hash, chain_[kBase]->hash);
}

TEST_F(ArchiveTest, WithoutLocksANodeNeitherPublishesNorRemovesTheDraftOfAnother) {
  ASSERT_TRUE(PrepareArchiveFolder(folder_).ok());
  const DurableState node = StartAt(kBase);
  const std::string draft = folder_ + "/0-300.cairn.new";
  const Status written = WriteArchive(folder_, *node.ledger, kBase, [&](std::size_t) {
    return storage::ReplaceFile(draft, "unfinished").ok();
  });
  EXPECT_TRUE(Contains(written, "removed or replaced"));
  EXPECT_EQ(Names(), std::vector<std::string>{"0-300.cairn.new"});
}

TEST_F(ArchiveTest, NodesWithOneProcessIdCheckTheFolderAtOnce) {
  ASSERT_TRUE(PrepareArchiveFolder(folder_).ok());
  const auto check = [this] {
    for (int round = 0; round < 200; ++round) {
      ASSERT_EQ(PrepareArchiveFolder(folder_).message(), "");
    }
  };
  std::thread other(check);
  check();
  other.join();
  EXPECT_TRUE(Names().empty());
}

TEST_F(ArchiveTest, RefusesAPlaceThatItCannotUse) {
  const DurableState node = StartAt(kBase);
  EXPECT_EQ(Archive(node, kBase).code(), Code::kOther);  // The folder is gone.
  ASSERT_TRUE(PrepareArchiveFolder(folder_).ok());
  const std::string file = folder_ + "/0-300.cairn";
  ASSERT_TRUE(storage::ReplaceFile(file, "other").ok());
  EXPECT_TRUE(Contains(Archive(node, kBase), "is in the way"));
  EXPECT_EQ(storage::ReadFile(file), "other");
  EXPECT_EQ(PrepareArchiveFolder(file).code(), Code::kUsage);
}

}  // namespace
}  // namespace cairn::node
