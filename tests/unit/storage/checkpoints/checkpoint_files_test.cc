// The folder checkpoints/: files are written, fetched, verified, repaired and deleted. What a failing
// system leaves behind is in tests/unit/node/start/checkpoint_refusals_test.cc.

#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <vector>

#include "storage/checkpoints/checkpoint_builder.h"
#include "storage/checkpoints/checkpoint_file.h"
#include "storage/checkpoints/checkpoint_folder.h"
#include "tests/unit/core/checkpoint/checkpoint_stage.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

class CheckpointFilesTest : public testing::Test {
 protected:
  using Parts = std::vector<std::size_t>;
  using Entries = std::vector<std::string>;

  std::shared_ptr<CheckpointFile> Written() {
    return CheckpointBuilder::Write(directory_, stage_.source()).value();
  }
  Code CodeOfOpening() {
    return CheckpointFile::Open(directory_, 30, index_->digest()).status().code();
  }
  Entries Listed() { return ListNames(CheckpointFolder(directory_)).value(); }
  std::unique_ptr<CheckpointBuilder> FetchedBut(std::size_t left_out) {
    std::unique_ptr<CheckpointBuilder> file = CheckpointBuilder::Begin(directory_, index_).value();
    for (std::size_t part = index_->part_count(); part-- > 0;) {
      EXPECT_TRUE(part == left_out || file->PutPart(part, peer_.ReadPart(part).value()).ok());
    }
    return file;
  }
  void Repair(CheckpointFile& file) {
    for (const std::size_t part : file.damaged_parts()) {
      EXPECT_TRUE(file.ReplacePart(part, peer_.ReadPart(part).value()).ok());
    }
    EXPECT_TRUE(file.damaged_parts().empty());
  }

  const TempDirectory temp_{MemoryDirectory()};
  const std::string directory_ = temp_.path();
  const std::string path_ = directory_ + "/checkpoints/30";
  const checkpoint::CheckpointStage stage_{30, 20'000};
  const std::string bytes_ = stage_.File();
  const checkpoint::FileReader peer_ = checkpoint::FileReader::FromString(bytes_).value();
  const checkpoint::IndexPtr index_ = peer_.index();
};

TEST_F(CheckpointFilesTest, AWrittenFileGetsItsNameAtTheEnd) {
  EXPECT_EQ(CodeOfOpening(), Code::kNotFound);
  std::size_t counted = 0;
  const auto file = CheckpointBuilder::Write(directory_, stage_.source(), [&](std::size_t bytes) {
    counted += bytes;
    EXPECT_EQ(Listed(), Entries{"30.new"});
    return true;
  });
  ASSERT_TRUE(file.ok()) << file.status().message();
  EXPECT_GT(counted, bytes_.size() * 19 / 10);
  EXPECT_EQ(Listed(), Entries{"30"});
  EXPECT_EQ(file.value()->path(), path_);
  EXPECT_TRUE(ReadFile(path_) == bytes_);
  EXPECT_EQ(CodeOfOpening(), Code::kOk);
  EXPECT_TRUE(CheckpointFile::Open(directory_, 30, {}).ok());
  EXPECT_EQ(CheckpointFile::Open(directory_, 30, {{1}}).status().code(), Code::kIntegrity);
  std::filesystem::copy_file(path_, CheckpointPath(directory_, 31));
  EXPECT_EQ(CheckpointFile::Open(directory_, 31, {}).status().code(), Code::kIntegrity);
}

TEST_F(CheckpointFilesTest, AStopAtAnyStepLeavesNothing) {
  for (std::size_t stop = 1; stop <= 2 * index_->part_count() + 3; ++stop) {
    std::size_t calls = 0;
    const auto file = CheckpointBuilder::Write(directory_, stage_.source(),
                                               [&](std::size_t) { return ++calls < stop; });
    EXPECT_EQ(file.status().code(), Code::kUnavailable);
    EXPECT_EQ(Listed(), Entries{});
  }
}

TEST_F(CheckpointFilesTest, WhatDoesNotReadBackGetsNoName) {
  std::size_t calls = 0;
  const auto file = CheckpointBuilder::Write(directory_, stage_.source(), [&](std::size_t) {
    if (++calls == 4) {
      FlipBit(path_ + ".new", 1000);
    }
    return true;
  });
  EXPECT_EQ(file.status().code(), Code::kIntegrity);
  EXPECT_EQ(Listed(), Entries{});
}

TEST_F(CheckpointFilesTest, OnlyAFetchedFileReplacesOneWithAnotherDigest) {
  const checkpoint::CheckpointStage other(30, 19'000);
  const auto old = CheckpointBuilder::Write(directory_, other.source()).value();
  EXPECT_EQ(CheckpointBuilder::Write(directory_, stage_.source()).status().code(),
            Code::kIntegrity);
  EXPECT_TRUE(ReadFile(path_) == other.File());
  ASSERT_TRUE(FetchedBut(index_->part_count())->Finish().ok());
  // The old file is still readable, and its repairs do not reach the new one.
  EXPECT_EQ(old->ReplacePart(0, old->reader().ReadPart(0).value()).code(), Code::kOther);
  EXPECT_EQ(old->RewriteIndex().code(), Code::kOther);
  EXPECT_TRUE(ReadFile(path_) == bytes_);
  EXPECT_TRUE(Written()->Verify().ok());
}

TEST_F(CheckpointFilesTest, PartsComeInAnyOrderAndAreCheckedAtTheEnd) {
  const std::unique_ptr<CheckpointBuilder> file = FetchedBut(2);
  EXPECT_TRUE(file->PutPart(1, peer_.ReadPart(1).value()).ok());
  EXPECT_EQ(file->PutPart(2, "short").code(), Code::kIntegrity);
  EXPECT_EQ(file->PutPart(index_->part_count(), "").code(), Code::kIntegrity);
  EXPECT_EQ(file->missing_parts(), 1U);
  EXPECT_EQ(file->Finish().status().code(), Code::kIntegrity);
  EXPECT_TRUE(file->PutPart(2, std::string(index_->PartLength(2), 'x')).ok());
  EXPECT_EQ(file->Finish().status().code(), Code::kIntegrity);
  EXPECT_EQ(Listed(), Entries{"30.parts"});
  EXPECT_TRUE(file->PutPart(2, peer_.ReadPart(2).value()).ok());
  EXPECT_TRUE(file->Finish().ok());
  EXPECT_EQ(Listed(), Entries{"30"});
  EXPECT_TRUE(ReadFile(path_) == bytes_);
}

TEST_F(CheckpointFilesTest, AFetchThatIsGivenUpDeletesOnlyItsOwnFile) {
  FetchedBut(0).reset();
  EXPECT_EQ(Listed(), Entries{});
  std::unique_ptr<CheckpointBuilder> first = FetchedBut(0);
  const std::unique_ptr<CheckpointBuilder> second = FetchedBut(index_->part_count());
  first.reset();
  EXPECT_TRUE(second->Finish().ok());
}

TEST_F(CheckpointFilesTest, RottenPartsAreRememberedAndReplaced) {
  const std::shared_ptr<CheckpointFile> file = Written();
  FlipBit(path_, index_->PartOffset(1));
  FlipBit(path_, index_->PartOffset(4) - 1);
  EXPECT_EQ(CodeOfOpening(), Code::kOk);
  EXPECT_EQ(file->reader().Find(index_->FirstKey(3)).status().code(), Code::kIntegrity);
  EXPECT_EQ(file->damaged_parts(), Parts{3});
  EXPECT_TRUE(file->Verify().message().starts_with(path_ + ": part 1 of the checkpoint"));
  EXPECT_EQ(file->damaged_parts(), (Parts{1, 3}));
  EXPECT_EQ(file->ReplacePart(1, peer_.ReadPart(2).value()).code(), Code::kIntegrity);
  EXPECT_EQ(file->damaged_parts(), (Parts{1, 3}));
  Repair(*file);
  EXPECT_TRUE(file->Verify().ok());
  EXPECT_TRUE(ReadFile(path_) == bytes_);
}

TEST_F(CheckpointFilesTest, WhatLiesAroundThePartsComesBackFromMemory) {
  const std::shared_ptr<CheckpointFile> file = Written();
  const std::size_t size = bytes_.size();
  for (const std::size_t at : {std::size_t{8}, index_->offset() + 40, size - 12, size - 1, size}) {
    at == size ? WriteFile(path_, bytes_ + "more") : FlipBit(path_, at);
    EXPECT_EQ(CodeOfOpening(), Code::kIntegrity);
    EXPECT_EQ(file->Verify().code(), Code::kIntegrity);
    EXPECT_EQ(file->damaged_parts(), Parts{});
    EXPECT_TRUE(file->RewriteIndex().ok());
    EXPECT_TRUE(ReadFile(path_) == bytes_) << at;
  }
}

TEST_F(CheckpointFilesTest, AMissingOrCutFileNeedsOnlyTheIndexAndTheLostParts) {
  for (const std::size_t kept : {0, 3}) {
    if (kept > 0) {
      WriteFile(path_, bytes_.substr(0, index_->PartOffset(kept) + 5));
    }
    EXPECT_EQ(CodeOfOpening(), kept > 0 ? Code::kIntegrity : Code::kNotFound);
    const std::shared_ptr<CheckpointFile> file =
        CheckpointFile::RestoreIndex(directory_, index_).value();
    EXPECT_EQ(file->Verify().code(), Code::kIntegrity);
    EXPECT_EQ(file->damaged_parts().size(), index_->part_count() - kept);
    Repair(*file);
    EXPECT_TRUE(ReadFile(path_) == bytes_);
  }
}

TEST_F(CheckpointFilesTest, DeletesOnlyWhatItIsAskedFor) {
  EXPECT_TRUE(ListCheckpoints(directory_)->empty());
  EXPECT_TRUE(DeleteUnfinishedCheckpoints(directory_).ok());
  EXPECT_FALSE(Exists(CheckpointFolder(directory_)).value());
  const checkpoint::FileReader reader = Written()->reader();
  for (const char* name : {"9", "100", "101", "5.new", "200.parts", "07", "8.copy", "notes.new"}) {
    WriteFile(CheckpointFolder(directory_) + "/" + name, "x");
  }
  EXPECT_EQ(ListCheckpoints(directory_).value(), (std::vector<Slot>{9, 30, 100, 101}));
  ASSERT_TRUE(DeleteCheckpointsBelow(directory_, 100).ok());
  EXPECT_EQ(Listed(), (Entries{"07", "100", "101", "200.parts", "5.new", "8.copy", "notes.new"}));
  ASSERT_TRUE(DeleteUnfinishedCheckpoints(directory_).ok());
  EXPECT_EQ(Listed(), (Entries{"07", "100", "101", "8.copy", "notes.new"}));
  EXPECT_TRUE(reader.ReadPart(1).ok());
}

}  // namespace
}  // namespace cairn::storage
