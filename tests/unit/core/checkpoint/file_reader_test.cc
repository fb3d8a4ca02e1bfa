#include "core/checkpoint/file_reader.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/core/checkpoint/checkpoint_stage.h"

namespace cairn::checkpoint {
namespace {

/// The even keys from k100 to k138, four in each part.
class FileReaderTest : public testing::Test {
 protected:
  FileReaderTest() {
    FileWriter writer(2, 7, AppendTo(&file_));
    for (int i = 100; i < 140; i += 2) {
      EXPECT_TRUE(writer.Add({KeyAt(i), "head", ValueAt(i)}).ok());
    }
    index_ = writer.Finish().value();
  }

  static std::string KeyAt(int i) { return "k" + std::to_string(i); }
  static std::string ValueAt(int i) {
    return std::string(kFullPartBytes / 4, static_cast<char>(i));
  }

  ReadAt Counted() {
    return [this](std::uint64_t offset, std::size_t length) -> Result<std::string> {
      read_bytes_ += length;
      return file_.substr(std::min<std::uint64_t>(offset, file_.size()), length);
    };
  }
  FileReader Opened() {
    return {index_, Counted(), [this](std::size_t part) { damaged_.push_back(part); }};
  }

  std::string file_;
  IndexPtr index_;
  std::size_t read_bytes_ = 0;
  std::vector<std::size_t> damaged_;
};

TEST_F(FileReaderTest, FindsARowByReadingOnePart) {
  const FileReader reader = Opened();
  for (int i = 100; i < 142; ++i) {
    read_bytes_ = 0;
    const Result<FoundRow> row = reader.Find(KeyAt(i));
    EXPECT_EQ(read_bytes_, index_->PartLength(0));
    if (i % 2 == 0 && i < 140) {
      EXPECT_EQ(row->head, "head");
      EXPECT_EQ(row->value, ValueAt(i));
    } else {
      EXPECT_EQ(row.status().code(), Code::kNotFound);
    }
  }
  EXPECT_EQ(reader.Find("a").status().code(), Code::kNotFound);
  EXPECT_EQ(reader.ReadPart(5).status().code(), Code::kNotFound);
}

TEST_F(FileReaderTest, ScansARangeAcrossParts) {
  const FileReader reader = FileReader::FromString(file_).value();
  const auto keys = [&](std::string_view from, std::string_view to, std::size_t most = 100) {
    std::vector<std::string> seen;
    const auto visit = [&](const Row& row) {
      seen.emplace_back(row.key);
      return seen.size() < most;
    };
    EXPECT_TRUE(reader.Scan(from, to, visit).ok());
    return seen;
  };
  EXPECT_EQ(keys("", "").size(), 20U);
  EXPECT_EQ(keys("k105", "k112"), (std::vector<std::string>{"k106", "k108", "k110"}));
  EXPECT_EQ(keys("k106", "", 2), (std::vector<std::string>{"k106", "k108"}));
  EXPECT_TRUE(keys("k139", "").empty());
  EXPECT_TRUE(keys("k120", "k110").empty());
}

TEST_F(FileReaderTest, ShowsNoRowOfADamagedPartAndNamesIt) {
  file_[index_->PartOffset(2) + 100] ^= 1;
  const FileReader reader = Opened();
  int rows = 0;
  EXPECT_EQ(reader.Scan("", "", [&](const Row&) { return ++rows > 0; }).message(),
            "part 2 of the checkpoint at slot 7 is damaged: its hash is wrong");
  EXPECT_EQ(rows, 8);
  EXPECT_EQ(reader.Find("k118").status().code(), Code::kIntegrity);
  EXPECT_EQ(reader.Find("k119").status().code(), Code::kIntegrity);
  EXPECT_EQ(reader.ReadPart(2).status().code(), Code::kIntegrity);
  EXPECT_TRUE(reader.Find("k114").ok());
  EXPECT_TRUE(reader.Find("k124").ok());
  EXPECT_EQ(damaged_, std::vector<std::size_t>(4, 2));
}

TEST_F(FileReaderTest, AnErrorOfTheDiskIsNoDamage) {
  const ReadAt fails = [](std::uint64_t, std::size_t) { return Status::Other("no disk"); };
  const FileReader reader(index_, fails, [](std::size_t) { FAIL(); });
  EXPECT_EQ(reader.Find("k100").status().code(), Code::kOther);
  EXPECT_EQ(ReadIndex(file_.size(), fails).status().code(), Code::kOther);
}

TEST_F(FileReaderTest, EveryChangedBitAroundThePartsShowsAndCostsLittleMemory) {
  for (std::size_t at = 0; at < file_.size(); ++at) {
    at = at == kFileHeader.size() ? index_->offset() : at;
    for (int bit = 0; bit < 8; ++bit) {
      file_[at] = static_cast<char>(file_[at] ^ (1 << bit));
      read_bytes_ = 0;
      const Result<IndexPtr> index = ReadIndex(file_.size(), Counted());
      EXPECT_TRUE(index.ok() ? index.value()->digest() != index_->digest()
                             : index.status().code() == Code::kIntegrity)
          << at;
      EXPECT_LT(read_bytes_, kFullPartBytes) << at;
      file_[at] = static_cast<char>(file_[at] ^ (1 << bit));
    }
  }
}

TEST_F(FileReaderTest, RefusesAFileThatIsCutOrLonger) {
  for (std::size_t bytes = 1; bytes < 300; ++bytes) {
    EXPECT_EQ(ReadIndex(bytes - 1, Counted()).status().code(), Code::kIntegrity);
    EXPECT_EQ(ReadIndex(file_.size() - bytes, Counted()).status().code(), Code::kIntegrity);
    EXPECT_EQ(ReadIndex(file_.size() + bytes, Counted()).status().code(), Code::kIntegrity);
  }
  EXPECT_FALSE(FileReader::FromString(file_ + index_->EncodeFooter()).ok());
}

}  // namespace
}  // namespace cairn::checkpoint
