#include "core/checkpoint/contents.h"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/unit/core/checkpoint/checkpoint_stage.h"

namespace cairn::checkpoint {
namespace {

std::map<std::string, std::string> RowsButEffects(const kv::TableView& table) {
  std::map<std::string, std::string> rows;
  table.Scan("", "", [&](std::string_view key, std::string_view value) {
    if (key.front() != 'e') {
      rows.emplace(key, value);
    }
    return true;
  });
  return rows;
}

Status StatusOfWriting(const Source& source) {
  return Write(source, [](std::string_view) { return Status::Ok(); }).status();
}

/// A file with right hashes in which one row is changed, or left out if `changed` has no key.
FileReader WithRow(const FileReader& file, std::string_view key, const Row& changed) {
  std::string bytes;
  FileWriter writer(2, file.index()->slot(), AppendTo(&bytes));
  const auto copy = [&](const Row& row) {
    return (row.key == key && changed.key.empty()) ||
           writer.Add(row.key == key ? changed : row).ok();
  };
  EXPECT_TRUE(file.Scan("", "", copy).ok());
  EXPECT_TRUE(writer.Finish().ok());
  return FileReader::FromString(bytes).value();
}

// If this fails, the encoding of a row of the table has changed, and nodes of two releases disagree
// about the digest of the same state. Such a change needs a new cluster version.
TEST(ContentsTest, AStateWithEveryKindOfRowHasAKnownDigest) {
  const FileReader file = FileReader::FromString(CheckpointStage(300).File()).value();
  std::set<char> kinds;
  const auto note = [&](const Row& row) {
    kinds.insert(row.key.front());
    return true;
  };
  ASSERT_TRUE(file.Scan("", "", note).ok());
  EXPECT_EQ(std::string(kinds.begin(), kinds.end()), "BTacdfghiklmsv");
  // Slot 4, revision 2, created there, version 1, lease 77.
  EXPECT_EQ(file.Find("kleased")->head, std::string("\x04\x02\x00\x01\x4d", 5));
  EXPECT_EQ(file.Find("kleased")->value, "held");
  EXPECT_EQ(file.Find(std::string("T\x01") + OrderedU64(0))->head.size(), 32U);
  EXPECT_EQ(file.index()->version(), kSecondVersion);
  EXPECT_EQ(file.index()->digest().Hex(),
            "f2ea0647dd439e138c983e6680903217682620fa3198fe412e32494356846f59");
}

TEST(ContentsTest, ABaseAndTheBlocksAboveItGiveTheSameTableAndTheSameNextFile) {
  const CheckpointStage all(40, 20'000);
  const std::string last = all.File();
  for (const Slot slot : {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 30, 40}) {
    const CheckpointStage stage(slot, 20'000);
    const FileReader base = FileReader::FromString(stage.File()).value();
    kv::MemoryTable table;
    ASSERT_TRUE(LoadTable(base, &table).ok());
    EXPECT_EQ(RowsButEffects(table), RowsButEffects(stage.table));
    kv::StateMachine machine(&table, CheckpointStage::kSessions);
    EXPECT_EQ(ReadRevision(base).value(), machine.revision());
    while (machine.applied() < 40) {
      machine.Apply(*all.blocks[machine.applied() + 1]);
    }
    Source source = all.source();
    source.table = &table;
    source.block = [&](Slot at) -> Result<BlockPtr> {
      return at <= slot ? ReadBlock(base, at) : all.blocks[at];
    };
    std::string next;
    ASSERT_TRUE(Write(source, AppendTo(&next)).ok());
    EXPECT_TRUE(next == last) << slot;
  }
}

TEST(ContentsTest, FlagsOfRecordsAndTheOlderFormatOfATableChangeNoByte) {
  CheckpointStage stage(20);
  const std::string file = stage.File();
  stage.table.Put("a", "\x04" + stage.table.Get("a")->substr(1));
  stage.table.Put("kleased", "\x01" + stage.table.Get("kleased")->substr(1));
  stage.table.Erase("e" + OrderedU64(12));
  EXPECT_TRUE(stage.File() == file);
}

TEST(ContentsTest, KeepsTheFirstBlocksItsOwnAndThoseThatNameSigners) {
  const CheckpointStage stage(20);
  const FileReader file = FileReader::FromString(stage.File()).value();
  const std::vector<BlockPtr> blocks = ReadBlocks(file).value();
  std::vector<Slot> slots;
  for (const BlockPtr& block : blocks) {
    slots.push_back(block->slot());
    EXPECT_EQ(block->encoded, stage.blocks[block->slot()]->encoded);
    EXPECT_EQ(ReadBlock(file, block->slot()).value()->hash, block->hash);
  }
  EXPECT_EQ(slots, (std::vector<Slot>{0, 1, 2, 6, 20}));
  EXPECT_EQ(ReadBlock(file, 5).status().code(), Code::kNotFound);
  EXPECT_EQ(ReadTableRow(file, "kempty").value(), stage.table.Get("kempty"));
  EXPECT_EQ(ReadTableRow(file, "B" + OrderedU64(0)).status().code(), Code::kNotFound);
  EXPECT_EQ(ReadTableRow(file, "e" + OrderedU64(20)).status().code(), Code::kNotFound);
}

TEST(ContentsTest, KeepsTheHistoryUpToItsSlotThoughTheSourceHasMore) {
  const CheckpointStage all(600);
  CheckpointStage stage(0);
  for (const Slot slot : {1, 127, 128, 254, 255, 256, 511, 530}) {
    stage.Grow(slot);
    Source source = stage.source();
    source.levels = [&](std::size_t level, std::uint64_t first, std::size_t count) {
      EXPECT_TRUE(count >= 1 && count <= 128 && first % 256 + count <= 256);
      return all.history.Read()(level, first, count);
    };
    std::string bytes;
    ASSERT_TRUE(Write(source, AppendTo(&bytes)).ok());
    const FileReader file = FileReader::FromString(bytes).value();
    std::vector<std::vector<Hash>> levels;
    const auto gather = [&](const Tile& tile) {
      levels.resize(tile.level + 1);
      EXPECT_EQ(levels.back().size(), tile.number * 256);
      levels.back().insert(levels.back().end(), tile.hashes.begin(), tile.hashes.end());
      return true;
    };
    ASSERT_TRUE(ScanTiles(file, gather).ok());
    EXPECT_EQ(levels, stage.history.levels) << slot;
    EXPECT_TRUE(ScanTiles(file, [](const Tile&) { return false; }).ok());
    EXPECT_EQ(chain::HistoryTree::Load(slot + 1, MakeLevelReader(file))->Root(),
              stage.history.tree.Root());
    EXPECT_TRUE(MakeLevelReader(file)(0, slot + 1, 1).empty());
  }
}

TEST(ContentsTest, RefusesASourceThatDoesNotFit) {
  CheckpointStage stage(300);
  Source source = stage.source();
  source.slot = 299;
  EXPECT_EQ(StatusOfWriting(source).message(),
            "a checkpoint is not possible at slot 299: the state is at slot 300");
  source = stage.source();
  source.levels = [](std::size_t, std::uint64_t, std::size_t) { return std::vector<Hash>(); };
  EXPECT_EQ(StatusOfWriting(source).code(), Code::kOther);
  for (const Slot replaced : {6, 300}) {
    source = stage.source();
    source.block = [&](Slot slot) {
      return slot == replaced ? chain::Seal(slot, {}, 1, stage.blocks[10]->requests)
                              : stage.blocks[slot];
    };
    EXPECT_EQ(StatusOfWriting(source).code(), Code::kIntegrity);
  }
  source.block = [](Slot) { return Status(Code::kCompacted, "gone"); };
  EXPECT_EQ(StatusOfWriting(source).code(), Code::kCompacted);
  for (Hash* hash : {&stage.history.levels[0][17], &stage.history.levels[0][300],
                     stage.history.levels[1].data()}) {
    hash->bytes[0] ^= 1;
    EXPECT_EQ(StatusOfWriting(stage.source()).code(), Code::kIntegrity);
    hash->bytes[0] ^= 1;
  }
  ASSERT_TRUE(StatusOfWriting(stage.source()).ok());
  stage.table.Put("kleased", "\x02" + stage.table.Get("kleased")->substr(1));
  EXPECT_EQ(StatusOfWriting(stage.source()).code(), Code::kOther);
}

TEST(ContentsTest, ARowThatIsNotWhatItsKeySaysIsDamage) {
  const CheckpointStage stage(300);
  const FileReader file = FileReader::FromString(stage.File()).value();
  const std::string block = "B" + OrderedU64(300);
  const std::string tile = std::string("T\x01") + OrderedU64(0);
  const auto all = [](const Tile&) { return true; };
  kv::MemoryTable table;
  for (const Status& status :
       {LoadTable(WithRow(file, "kleased", {"kleased", "\x04\x02"}), &table),
        LoadTable(WithRow(file, "v", {"v", "head", "value"}), &table),
        ReadRevision(WithRow(file, "a", {"a", "short"})).status(),
        ReadRevision(WithRow(file, "a", {})).status(),
        ReadBlock(WithRow(file, block, {block, "no block"}), 300).status(),
        ReadBlock(WithRow(file, block, {block, stage.blocks[299]->encoded}), 300).status(),
        ReadBlocks(WithRow(file, block, {})).status(),
        ReadBlocks(WithRow(file, "B" + OrderedU64(0), {})).status(),
        ScanTiles(WithRow(file, tile, {tile, "short"}), all),
        ScanTiles(WithRow(file, tile, {}), all),
        ScanTiles(WithRow(file, std::string("T\0", 2) + OrderedU64(0), {}), all)}) {
    EXPECT_EQ(status.code(), Code::kIntegrity);
  }
}

}  // namespace
}  // namespace cairn::checkpoint
