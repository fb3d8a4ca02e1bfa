#include "storage/history/history_files.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

constexpr Slot kTile = HistoryFiles::kTileSize;
constexpr Slot kAll = 1'000'000;

Hash BlockNumber(Slot slot) {
  Hash hash;
  hash.bytes[0] = static_cast<std::uint8_t>(slot);
  hash.bytes[1] = static_cast<std::uint8_t>(slot >> 8);
  hash.bytes[2] = static_cast<std::uint8_t>(slot >> 16);
  return hash;
}

Hash RootOf(Slot size) {
  chain::HistoryTree tree;
  while (tree.size() < size) {
    tree.Append(BlockNumber(tree.size()));
  }
  return tree.Root();
}

class HistoryFilesTest : public ::testing::Test {
 protected:
  HistoryFiles Open(Slot most = kAll) {
    return HistoryFiles::Open(directory_.Sub("history"), most).value();
  }
  static void AddUpTo(HistoryFiles* files, Slot size) {
    while (files->tree().size() < size) {
      files->Add(BlockNumber(files->tree().size()));
    }
  }
  static void WriteAll(HistoryFiles* files) {
    for (const HistoryFiles::Chunk& piece : files->UnwrittenChunks()) {
      ASSERT_TRUE(files->Write(piece).ok());
      files->MarkWritten(piece);
    }
  }
  static void ExpectEveryRoot(const HistoryFiles& files) {
    EXPECT_EQ(files.tree().Root(), RootOf(files.tree().size()));
    const chain::SubtreeRootFn root_of = chain::MakeSubtreeRootFn(
        [&files](std::size_t level, std::uint64_t first, std::size_t count) {
          return files.Read(level, first, count);
        });
    for (Slot size = 1; size <= files.tree().size(); size += 1 + size / 3) {
      ASSERT_EQ(root_of(0, size), RootOf(size)) << size;
    }
  }

  TempDirectory directory_;
};

TEST_F(HistoryFilesTest, WholeTilesOutliveTheProcess) {
  {
    HistoryFiles files = Open();
    AddUpTo(&files, 3 * kTile + 7);
    WriteAll(&files);
    AddUpTo(&files, 5 * kTile);
    ExpectEveryRoot(files);
  }
  HistoryFiles files = Open();
  EXPECT_EQ(files.tree().size(), 3 * kTile);
  ExpectEveryRoot(files);
  AddUpTo(&files, 4 * kTile);
  WriteAll(&files);
  ExpectEveryRoot(files);
  EXPECT_EQ(std::filesystem::file_size(directory_.Sub("history/0")), 4 * kTile * sizeof(Hash));
}

TEST_F(HistoryFilesTest, ALevelIsMadeAgainOutOfTheOneBelow) {
  {
    HistoryFiles files = Open();
    AddUpTo(&files, kTile * kTile + 2 * kTile);
    WriteAll(&files);
  }
  std::filesystem::remove(directory_.Sub("history/1"));
  const HistoryFiles files = Open();
  EXPECT_EQ(files.tree().size(), kTile * kTile + 2 * kTile);
  ExpectEveryRoot(files);
}

TEST_F(HistoryFilesTest, NoEntryIsMadeOutOfADroppedTile) {
  {
    HistoryFiles files = Open();
    AddUpTo(&files, 4 * kTile);
    WriteAll(&files);
    const chain::KeptTiles kept(0, {}, 3 * kTile);
    ASSERT_TRUE(files.KeepOnly(kept).ok());
    EXPECT_TRUE(files.TailMatches(kept));
    EXPECT_FALSE(files.TailMatches({}));
  }
  EXPECT_EQ(Open().tree().size(), 4 * kTile);
  std::filesystem::remove(directory_.Sub("history/1"));
  EXPECT_EQ(Open().tree().size(), 0U);
}

TEST_F(HistoryFilesTest, NothingBeyondTheChainIsKept) {
  {
    HistoryFiles files = Open();
    AddUpTo(&files, 4 * kTile);
    WriteAll(&files);
  }
  EXPECT_EQ(Open(2 * kTile + 5).tree().size(), 2 * kTile);
  EXPECT_EQ(Open().tree().size(), 2 * kTile);
}

}  // namespace
}  // namespace cairn::storage
