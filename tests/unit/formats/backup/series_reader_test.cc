#include "formats/backup/series_reader.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/common/version.h"
#include "formats/backup/frame_reader.h"
#include "tests/unit/core/chain/regroup_stage.h"
#include "tests/unit/formats/backup/backup_stage.h"

namespace cairn::backup {
namespace {

class SeriesReaderTest : public ::testing::Test {
 protected:
  Status ReadSources(std::vector<Source> sources, const chain::TrustAnchors& trusted) {
    blocks_.clear();
    heads_.clear();
    SeriesReader reader(std::move(sources), trusted);
    for (;;) {
      const Result<Item> item = reader.Next();
      if (!item.ok() || std::holds_alternative<End>(item.value())) {
        const Result<Item> again = reader.Next();
        EXPECT_EQ(again.status().message(), item.status().message());
        EXPECT_TRUE(!again.ok() || std::holds_alternative<End>(again.value()));
        summary_ = reader.summary();
        return item.status();
      }
      if (const auto* block = std::get_if<BlockPtr>(&item.value())) {
        blocks_.push_back((*block)->hash);
      } else {
        heads_.push_back(std::get<KeptHead>(item.value()));
        EXPECT_LE(heads_.back().size, blocks_.size());
      }
    }
  }
  /// The files have the names "a", "b" and so on.
  Status Read(const std::vector<std::string>& files, const chain::TrustAnchors& trusted = {}) {
    std::vector<Source> sources;
    sources.reserve(files.size());
    for (const std::string& file : files) {
      sources.push_back(
          MemorySource(std::string(1, static_cast<char>('a' + sources.size())), file));
    }
    return ReadSources(std::move(sources), trusted);
  }
  void ExpectFault(const std::vector<std::string>& files, const std::string& words,
                   Code code = Code::kIntegrity, const chain::TrustAnchors& trusted = {}) {
    const Status status = Read(files, trusted);
    EXPECT_EQ(status.code(), code) << status.message();
    EXPECT_NE(status.message().find(words), std::string::npos) << status.message();
  }
  void ExpectWholeChain() const {
    ASSERT_EQ(blocks_.size(), BackupStage::kLast + 1);
    for (Slot slot = 0; slot <= BackupStage::kLast; ++slot) {
      EXPECT_EQ(blocks_[slot], stage_.At(slot).hash);
    }
    EXPECT_EQ(heads_,
              (std::vector<KeptHead>{{7, stage_.kept().at(7)}, {13, stage_.kept().at(13)}}));
    EXPECT_EQ(summary_.head.head.size, BackupStage::kLast + 1);
    EXPECT_EQ(summary_.trusted.cluster_key, stage_.trusted().cluster_key);
  }
  static StageFrames::iterator FirstHead(StageFrames& frames) {
    return std::ranges::find(frames, FrameKind::kHead, &StageFrames::value_type::first);
  }

  const BackupStage stage_;
  std::vector<Hash> blocks_;
  std::vector<KeptHead> heads_;
  Summary summary_;
};

TEST_F(SeriesReaderTest, HandsOutAFullBackupWithOrWithoutTheKey) {
  for (const chain::TrustAnchors& trusted : {stage_.trusted(), chain::TrustAnchors{}}) {
    EXPECT_EQ(Read({stage_.File()}, trusted).message(), "");
    ExpectWholeChain();
    EXPECT_EQ(summary_.bytes, stage_.File().size());
    EXPECT_EQ(summary_.name, "stage");
  }
}

TEST_F(SeriesReaderTest, JoinsASeriesWhereverItIsSplit) {
  for (Slot last = 2; last <= BackupStage::kLast; ++last) {
    const std::string unchanged = stage_.File(last + 1, last);
    EXPECT_EQ(Read({stage_.File(0, last), unchanged, stage_.File(last + 1)}).message(), "") << last;
    ExpectWholeChain();
  }
}

TEST_F(SeriesReaderTest, ReadsJoinedFilesFromASourceThatTrickles) {
  const Source whole = MemorySource("pipe", stage_.File(0, 8) + stage_.File(9));
  const auto trickle = [&whole](std::span<char> buffer) { return whole.read(buffer.first(1)); };
  EXPECT_EQ(ReadSources({{"pipe", trickle}}, {}).message(), "");
  ExpectWholeChain();
}

TEST_F(SeriesReaderTest, TakesAKeptHeadThatTheFileBeforeLacked) {
  StageFrames full = FramesOf(stage_.File(0, 8));
  full.erase(FirstHead(full));
  EXPECT_EQ(Read({FileOf(full), stage_.File(9)}).message(), "");
  ExpectWholeChain();
}

TEST_F(SeriesReaderTest, RefusesAFileThatIsCutAnywhere) {
  const std::string file = stage_.File(0, 3);
  for (std::size_t size = 0; size < file.size(); ++size) {
    ExpectFault({file.substr(0, size)}, size == 0 ? "a is empty" : "a is cut");
  }
}

TEST_F(SeriesReaderTest, RefusesAFileWithAnyByteChanged) {
  const std::string file = stage_.File(0, 3);
  for (std::size_t at = 0; at < file.size(); ++at) {
    std::string changed = file;
    changed[at] = static_cast<char>(changed[at] ^ (1 << at % 8));
    EXPECT_EQ(Read({changed}).code(), Code::kIntegrity) << at;
  }
  ExpectFault({file + "\n"}, "other bytes follow its end");
}

TEST_F(SeriesReaderTest, RefusesFramesThatAreMissingRepeatedOrSwapped) {
  const StageFrames frames = FramesOf(stage_.File(0, 5));
  for (std::ptrdiff_t at = 0; at < std::ssize(frames); ++at) {
    StageFrames fewer = frames;
    fewer.erase(fewer.begin() + at);
    StageFrames more = frames;
    more.insert(more.begin() + at, *(frames.begin() + at));
    StageFrames swapped = frames;
    std::iter_swap(swapped.begin() + at, swapped.begin() + (at + 1) % std::ssize(frames));
    for (const StageFrames& wrong : {fewer, more, swapped}) {
      EXPECT_EQ(Read({FileOf(wrong)}).code(), Code::kIntegrity) << at;
    }
  }
}

TEST_F(SeriesReaderTest, RefusesBlocksThatTheMembersDidNotSign) {
  StageFrames frames = FramesOf(BackupStage("formed", "forged").File());
  frames[frames.size() - 2].second = stage_.ProofOf(BackupStage::kLast);
  std::erase_if(frames, [](const auto& frame) { return frame.first == FrameKind::kHead; });
  ExpectFault({FileOf(frames)}, "not those that the members have signed");
}

TEST_F(SeriesReaderTest, RefusesAWrongKeptHead) {
  const auto with = [this](const std::string& note) {
    StageFrames frames = FramesOf(stage_.File());
    FirstHead(frames)->second = note;
    return FileOf(frames);
  };
  ExpectFault({with(stage_.NoteOf(7, {{1, "1"}}))}, "no majority");
  ExpectFault({with(stage_.NoteOf(7, {{1, "x"}, {2, "y"}}))}, "no majority");
  ExpectFault({with(stage_.kept().at(13))}, "out of place");
  ExpectFault({with(BackupStage("other").kept().at(7))}, "of another history");
}

TEST_F(SeriesReaderTest, SkipsOverlapOnlyWithinOneHistory) {
  const std::string full = stage_.File(0, 10);
  EXPECT_EQ(Read({full, full, stage_.File(11, 14), stage_.File(11)}).message(), "");
  ExpectWholeChain();
  const BackupStage lost("formed", "lost");
  ExpectFault({full, lost.File()}, "from before a restore");

  StageFrames frames = FramesOf(stage_.File());
  std::ranges::find(frames, stage_.At(10).encoded, &StageFrames::value_type::second)->second =
      lost.At(10).encoded;
  ExpectFault({stage_.File(0, 14), FileOf(frames)}, "does not link to the previous block");
}

TEST_F(SeriesReaderTest, NamesTheFileThatDoesNotFit) {
  const std::string full = stage_.File(0, 10);
  ExpectFault({stage_.File(11), full}, "a is an incremental backup that begins at slot 11");
  ExpectFault({full, stage_.File(11), stage_.File(11, 14)}, "leave c out");
  ExpectFault({full, stage_.File(15)}, "b leaves a gap");
  ExpectFault({full, BackupStage("other").File(11)}, "b is of another cluster than a");
  ExpectFault({full, BackupStage("formed", "lost").File(11)}, "from before a restore");
  ExpectFault({full}, "a is of another cluster", Code::kIntegrity, BackupStage("other").trusted());
}

TEST_F(SeriesReaderTest, AFileOfANewerProgramIsNoDamage) {
  StageFrames frames = FramesOf(stage_.File());
  ExpectFault({FileOf(frames, 2)}, "format version 2", Code::kUsage);
  frames.insert(frames.begin() + 1, {static_cast<FrameKind>(8), "piece"});
  ExpectFault({FileOf(frames)}, "frame of kind 8", Code::kUsage);

  const Request unknown{7, 99, 1, 0, Op::kPut, "k", "v"};
  const BackupStage newer("formed", "value", {MakeVersionRequest(kNewestVersion + 1), unknown});
  ExpectFault({newer.File()}, "no damage", Code::kUsage);
  frames = FramesOf(newer.File());
  std::string& block =
      std::ranges::find(frames, newer.At(15).encoded, &StageFrames::value_type::second)->second;
  block[block.size() - 11] = 99;  // the operation of the last request
  ASSERT_FALSE(chain::DecodeBlock(block).ok());
  ExpectFault({FileOf(frames)}, "no damage", Code::kUsage);
}

TEST_F(SeriesReaderTest, PassesOnTheErrorOfASource) {
  const auto fail = [](std::span<char>) -> Result<std::size_t> { return Status::Other("EIO"); };
  EXPECT_EQ(ReadSources({{"disk", fail}}, {}).code(), Code::kOther);
}

TEST_F(SeriesReaderTest, FindsTheEndOfAWholeFileOnly) {
  const std::string file = stage_.File(9, 14);
  const Result<FileEnd> end = ReadFileEnd(MemorySource("a", file), [](std::uint64_t) {});
  ASSERT_TRUE(end.ok());
  EXPECT_EQ(end->start, stage_.StartOf(9, 14));
  EXPECT_EQ(end->hash, stage_.At(14).hash);
  EXPECT_FALSE(
      ReadFileEnd(MemorySource("a", file.substr(0, file.size() - 1)), [](std::uint64_t) {}).ok());
}

TEST_F(SeriesReaderTest, TheWriterReportsTheErrorOfItsSink) {
  FileWriter writer([](std::string_view) { return Status::Other("full"); }, stage_.StartOf(0, 3));
  EXPECT_EQ(writer.Finish(stage_.ProofOf(3)).message(), "full");
}

TEST_F(SeriesReaderTest, TheFirstKeyVerifiesABackupAfterAllNodesAreReplaced) {
  chain::RegroupStage stage;
  stage.ReplaceAll();
  std::string file;
  const Sink sink = [&file](std::string_view bytes) {
    file += bytes;
    return Status::Ok();
  };
  FileWriter writer(sink, {"stage", stage.At(1)->hash, 0, Hash{}, stage.size() - 1});
  for (Slot slot = 0; slot < stage.size(); ++slot) {
    ASSERT_TRUE(writer.AddBlock(stage.At(slot)->encoded).ok());
    if (slot >= 3 && slot <= 8) {
      ASSERT_TRUE(writer.AddHead(stage.archive().heads.at(slot - 3)).ok());
    }
  }
  ASSERT_TRUE(writer.Finish(chain::FormatProof(stage.HeadProof({"4", "5"}))).ok());
  const Status read = Read({file}, stage.trusted());
  ASSERT_TRUE(read.ok()) << read.message();
  EXPECT_EQ(heads_.size(), 6U);
  ASSERT_TRUE(Read({file}).ok());
  EXPECT_TRUE(summary_.trusted.recoveries.empty());
}

}  // namespace
}  // namespace cairn::backup
