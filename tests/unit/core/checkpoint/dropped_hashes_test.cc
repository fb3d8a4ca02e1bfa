#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "base/common/retention.h"
#include "core/checkpoint/contents.h"
#include "tests/unit/core/checkpoint/checkpoint_stage.h"

namespace cairn::checkpoint {
namespace {

/// A chain that reaches version 3 at slot 300, and names signers at slots 2 and 800.
class DroppedHashesTest : public testing::Test {
 protected:
  using Numbers = std::vector<std::uint64_t>;

  DroppedHashesTest() {
    history_.Append(blocks_.back()->hash);
    Add({MakeFormRequest({{1, 11}}), MakeVersionRequest(kSecondVersion)});
    Add({MakeIdentifyRequest(0, {{1, {11, {{1, 7, 7}}}}})});
    FillBelow(300);
    Add({MakeVersionRequest(kThirdVersion)});
    FillBelow(800);
    Add({MakeIdentifyRequest(2, {{1, {11, {{2, 7, 7}}}}})});
  }

  void Add(std::vector<Request> requests) {
    const Slot slot = blocks_.size();
    blocks_.push_back(chain::Seal(slot, blocks_.back()->hash, slot, std::move(requests)));
    history_.Append(blocks_.back()->hash);
    machine_.Apply(*blocks_.back());
  }
  void FillBelow(Slot end) {
    for (Slot slot = blocks_.size(); slot < end; ++slot) {
      Add({{7, slot, slot, 0, Op::kPut, "key", std::to_string(slot)}});
    }
  }
  void Retain(bool drop_hashes) {
    Add({MakeRetainRequest(
        {.kind = RetentionPolicy::Kind::kCompacted, .drop_hashes = drop_hashes})});
  }
  /// The file of a node that has all blocks.
  FileReader TakeAt(Slot slot) {
    FillBelow(slot);
    Add({MakeCheckpointRequest()});
    std::string bytes;
    const Source source{slot, &table_, [this](Slot at) { return blocks_.at(at); }, history_.Read()};
    EXPECT_TRUE(Write(source, AppendTo(&bytes)).ok());
    return FileReader::FromString(bytes).value();
  }
  void Prune(const FileReader& file) {
    Add({MakePruneRequest(
        {file.index()->slot(), file.index()->digest(), ReadRevision(file).value()})});
  }

  /// The digest at `slot` of a node that has nothing but the base and the blocks above it.
  [[nodiscard]] Result<Hash> DigestFrom(const FileReader& base, Slot slot) const {
    kv::MemoryTable table;
    EXPECT_TRUE(LoadTable(base, &table).ok());
    kv::StateMachine machine(&table, CheckpointStage::kSessions);
    while (machine.applied() < slot) {
      machine.Apply(*blocks_.at(machine.applied() + 1));
    }
    const chain::KeptTiles kept = ReadKeptTiles(base).value();
    const auto block = [&](Slot at) -> Result<BlockPtr> {
      return at <= base.index()->slot() ? ReadBlock(base, at) : blocks_.at(at);
    };
    const auto levels = [&](std::size_t level, std::uint64_t first, std::size_t count) {
      return history_.Read()(level, first, kept.Has(level, first / 256) ? count : 0);
    };
    const Result<IndexPtr> index =
        Write({slot, &table, block, levels}, [](std::string_view) { return Status::Ok(); });
    return index.ok() ? Result<Hash>(index.value()->digest()) : index.status();
  }

  static Numbers LowestTilesOf(const FileReader& file) {
    Numbers numbers;
    const auto note = [&](const Tile& tile) {
      numbers.push_back(tile.number);
      numbers.resize(numbers.size() - (tile.level == 0 ? 0 : 1));
      return true;
    };
    EXPECT_TRUE(ScanTiles(file, note).ok());
    return numbers;
  }

  std::vector<BlockPtr> blocks_ = {chain::MakeGenesis({"test", {1}, CheckpointStage::kSessions})};
  chain::History history_;
  kv::MemoryTable table_;
  kv::StateMachine machine_{&table_, CheckpointStage::kSessions};
};

// If the digest changes, nodes of two releases disagree about the same state.
TEST_F(DroppedHashesTest, KeepsTheTilesUpToTheGateOverSignersAndOverItsOwnBlock) {
  Retain(true);
  const FileReader file = TakeAt(1535);
  EXPECT_EQ(LowestTilesOf(file), (Numbers{0, 1, 3, 5}));
  EXPECT_EQ(CheckHistory(file)->Root(), history_.tree.Root());
  EXPECT_EQ(chain::MakeSubtreeRootFn(MakeLevelReader(file))(0, 801), history_.roots[801]);
  EXPECT_EQ(chain::MakeSubtreeRootFn(MakeLevelReader(file))(0, 600), std::nullopt);
  EXPECT_EQ(file.index()->digest().Hex(),
            "a6f16975310975d437ce1d99e256aff5783587e05f11ba9cce636c07e25c56d9");
}

TEST_F(DroppedHashesTest, EveryBaseGivesTheSameDigestsWhileTheFlagComesAndGoes) {
  std::vector<FileReader> files;
  const std::map<Slot, std::pair<bool, Numbers>> steps = {{1100, {false, {0, 1, 2, 3, 4}}},
                                                          {1300, {true, {0, 1, 3, 5}}},
                                                          {1600, {false, {0, 1, 3, 5, 6}}},
                                                          {1800, {false, {0, 1, 3, 5, 6, 7}}},
                                                          {2048, {true, {0, 1, 3, 8}}}};
  for (const auto& [slot, step] : steps) {
    Retain(step.first);
    const FileReader file = TakeAt(slot);
    EXPECT_EQ(LowestTilesOf(file), step.second) << slot;
    for (const FileReader& base : files) {
      const Result<Hash> digest = DigestFrom(base, slot);
      ASSERT_TRUE(digest.ok()) << digest.status().message();
      EXPECT_EQ(digest.value(), file.index()->digest()) << base.index()->slot() << " " << slot;
    }
    Prune(file);
    files.push_back(file);
  }
}

TEST_F(DroppedHashesTest, AFlagThatIsTakenBackBeforeThePruneDropsNothing) {
  Retain(true);
  const FileReader file = TakeAt(1300);
  Retain(false);
  Prune(file);
  EXPECT_EQ(machine_.retention().agreed.slot, 0U);
  EXPECT_EQ(LowestTilesOf(TakeAt(1310)), (Numbers{0, 1, 2, 3, 4, 5}));
}

TEST_F(DroppedHashesTest, AFileWithAChangedOrMissingTileIsRefused) {
  Retain(true);
  const FileReader file = TakeAt(1300);
  const auto key = [](char level, std::uint64_t number) {
    return std::string{'T', level} + OrderedU64(number);
  };
  // The byte to change; beyond the row: the row is left out.
  const std::vector<std::pair<std::string, std::size_t>> changes = {
      {key(0, 1), 0}, {key(0, 5), 20 * 32}, {key(1, 0), 3 * 32}, {key(0, 3), 9999}, {"p", 9999}};
  for (const auto& change : changes) {
    std::string bytes;
    FileWriter writer(kThirdVersion, 1300, AppendTo(&bytes));
    const auto copy = [&](const Row& row) {
      std::string head(row.head);
      if (row.key == change.first && change.second >= head.size()) {
        return true;
      }
      if (row.key == change.first) {
        head[change.second] ^= 1;
      }
      return writer.Add({row.key, head, row.value}).ok();
    };
    ASSERT_TRUE(file.Scan("", "", copy).ok() && writer.Finish().ok());
    EXPECT_EQ(CheckHistory(FileReader::FromString(bytes).value()).status().code(),
              Code::kIntegrity);
  }
}

}  // namespace
}  // namespace cairn::checkpoint
