#include <gtest/gtest.h>

#include <algorithm>

#include "formats/backup/series_reader.h"
#include "tests/unit/formats/backup/backup_stage.h"

namespace cairn::backup {
namespace {

/// Series with a base, and with archive files.
class PrunedSeriesTest : public ::testing::Test {
 protected:
  static constexpr Slot kBase = BackupStage::kBase;

  Status Read(const std::vector<std::string>& files, bool may_end_unsigned = false) {
    std::vector<Source> sources;
    sources.reserve(files.size());
    for (const std::string& file : files) {
      sources.push_back(
          MemorySource(std::string(1, static_cast<char>('a' + sources.size())), file));
    }
    SeriesReader reader(std::move(sources), stage_.trusted(),
                        {.may_end_unsigned = may_end_unsigned});
    next_ = heads_ = 0;
    for (;;) {
      const Result<Item> item = reader.Next();
      summary_ = reader.summary();
      if (!item.ok() || std::holds_alternative<End>(item.value())) {
        return item.status();
      }
      if (const auto* block = std::get_if<BlockPtr>(&item.value())) {
        EXPECT_EQ((*block)->slot(), next_++);
      } else if (const auto* base = std::get_if<Base>(&item.value())) {
        EXPECT_EQ(next_, 0U);
        next_ = base->blocks.back()->slot() + 1;
      } else {
        ++heads_;
      }
    }
  }
  void ExpectWhole(const std::vector<std::string>& files, Slot base) {
    ASSERT_EQ(Read(files).message(), "");
    EXPECT_EQ(summary_.base, base);
    EXPECT_EQ(summary_.last->hash, stage_.At(BackupStage::kLast).hash);
    EXPECT_EQ(summary_.signed_blocks, next_);
    EXPECT_EQ(heads_, 2U);
  }
  void ExpectFault(const std::vector<std::string>& files, const std::string& words) {
    const Status status = Read(files);
    EXPECT_EQ(status.code(), Code::kIntegrity) << status.message();
    EXPECT_NE(status.message().find(words), std::string::npos) << status.message();
  }

  const BackupStage stage_{"formed", "value", {}, BackupStage::kLarge};
  Slot next_ = 0;
  std::size_t heads_ = 0;
  Summary summary_;
};

TEST_F(PrunedSeriesTest, ABaseStandsForTheBlocksUpToItsSlot) {
  ASSERT_GT(stage_.Checkpoint().index()->part_count(), 2U);
  ExpectWhole({stage_.FileWithBase()}, kBase);
  EXPECT_EQ(summary_.bytes, stage_.FileWithBase().size());
  ExpectWhole({stage_.FileWithBase(kBase + 2), stage_.File(kBase + 3)}, kBase);
}

TEST_F(PrunedSeriesTest, OnlyASignedPruneVouchesForABase) {
  ExpectFault({stage_.FileWithBase(BackupStage::kLast, true)}, "no block names the digest");
  ExpectFault({stage_.FileWithBase(kBase + 1)}, "no block names the digest");
  ExpectFault({stage_.FileWithBase(kBase)}, "no block follows the checkpoint");
}

TEST_F(PrunedSeriesTest, RefusesFramesThatAreMissingRepeatedSwappedOrChanged) {
  for (const std::string& file : {stage_.FileWithBase(kBase + 2), stage_.ArchiveFile(0, 3)}) {
    const StageFrames frames = FramesOf(file);
    for (std::ptrdiff_t at = 0; at < std::ssize(frames); ++at) {
      std::vector<StageFrames> wrong(4, frames);
      const FrameKind kind = frames[static_cast<std::size_t>(at)].first;
      wrong[0].erase(wrong[0].begin() + at);
      wrong[1].insert(wrong[1].begin() + at, *(frames.begin() + at));
      std::iter_swap(wrong[2].begin() + at, wrong[2].begin() + (at + 1) % std::ssize(frames));
      (wrong[3].begin() + at)->second.back() ^= 1;
      // A kept head below the base is optional.
      for (std::size_t i = 0; i < (kind == FrameKind::kBase ? 4U : 3U) && kind != FrameKind::kHead;
           ++i) {
        EXPECT_EQ(Read({FileOf(wrong[i])}, true).code(), Code::kIntegrity) << at << " " << i;
      }
    }
  }
}

TEST_F(PrunedSeriesTest, ArchiveFilesGiveTheBlocksBelowABase) {
  const std::string full = stage_.FileWithBase();
  ExpectWhole({stage_.ArchiveFile(0, 4), stage_.ArchiveFile(5, kBase), full}, 0);
  ExpectWhole({stage_.ArchiveFile(0, 15), full}, 0);
  ExpectWhole({stage_.ArchiveFile(0, 19), full}, 0);
  ExpectWhole({stage_.ArchiveFile(0, 14), stage_.File(15)}, 0);
  ExpectWhole({stage_.File(0, 6), stage_.ArchiveFile(0, 4), stage_.ArchiveFile(5, kBase), full}, 0);
  ExpectWhole({stage_.File(0, 14), full}, 0);
  ExpectWhole({full, stage_.ArchiveFile(0, kBase)}, kBase);
  ExpectWhole({stage_.FileWithBase(12), stage_.ArchiveFile(10, 16), stage_.File(13)}, kBase);
}

TEST_F(PrunedSeriesTest, NamesTheArchiveFileThatDoesNotFit) {
  const std::string full = stage_.FileWithBase();
  const BackupStage lost("formed", "lost", {}, BackupStage::kLarge);
  ExpectFault({stage_.ArchiveFile(5, kBase), full}, "a is an archive file that begins at slot 5");
  ExpectFault({stage_.ArchiveFile(0, kBase - 1), full}, "b leaves a gap");
  ExpectFault({stage_.ArchiveFile(0, 15), stage_.FileWithBase(14)}, "b is out of order");
  ExpectFault({lost.ArchiveFile(0, 10), full}, "b continues another history than a");
}

TEST_F(PrunedSeriesTest, ASeriesEndsWithAnArchiveFileOnlyOnRequest) {
  const std::vector<std::string> files = {stage_.FileWithBase(12), stage_.ArchiveFile(10, 16)};
  ExpectFault(files, "no signature vouches for the blocks from slot 13 on");
  ASSERT_EQ(Read(files, true).message(), "");
  EXPECT_EQ(summary_.signed_blocks, 13U);
  EXPECT_EQ(next_, 17U);

  StageFrames frames = FramesOf(stage_.File());
  frames.erase(frames.end() - 2);
  EXPECT_EQ(Read({FileOf(frames)}, true).code(), Code::kIntegrity);  // A backup needs its proof.
}

TEST(ArchiveNameTest, OnlyItsOwnNamesAreTaken) {
  EXPECT_EQ(ParseArchiveName(ArchiveName(0, 17)), std::pair(Slot{0}, Slot{17}));
  for (const char* name : {"", "-", "1.cairn", "01-2.cairn", "1-2.cairn.new", "2026-12-26.cairn"}) {
    EXPECT_FALSE(ParseArchiveName(name)) << name;
  }
}

}  // namespace
}  // namespace cairn::backup
