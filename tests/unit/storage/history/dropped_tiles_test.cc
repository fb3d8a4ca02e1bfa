#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>
#include <map>

#include "core/kv/retention.h"
#include "storage/checkpoints/base_file.h"
#include "storage/checkpoints/checkpoint_builder.h"
#include "storage/history/history_store.h"
#include "tests/unit/storage/chains.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

/// A history whose cluster drops hashes. Only the blocks that a test needs exist.
class DroppedTilesTest : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kTileBytes = HistoryFiles::kTileSize * sizeof(Hash);

  DroppedTilesTest() {
    blocks_[0] = Genesis();
    Append(blocks_[0]->hash);
    AddBlocksUpTo(1);
  }

  void Append(const Hash& block) {
    const std::vector<Hash> entries = tree_.Append(block);
    for (std::size_t level = 0; level < entries.size(); ++level) {
      levels_.at(level).push_back(entries[level]);
    }
  }
  /// The blocks that it adds are decided in the ledger.
  void AddBlocksUpTo(Slot last) {
    std::vector<BlockPtr> added;
    while (tree_.size() <= last) {
      added.push_back(Extend(blocks_.rbegin()->second));
      blocks_[tree_.size()] = added.back();
      Append(added.back()->hash);
    }
    ledger_->Commit(Decide(1, added));
  }
  /// The ledger installs a base at the slot, behind blocks of which only hashes exist.
  void InstallAt(Slot slot) {
    Hash hash;
    while (tree_.size() < slot) {
      ++hash.bytes.at(tree_.size() % hash.bytes.size());
      Append(hash);
    }
    blocks_[slot] = chain::Seal(slot, hash, 1, blocks_[1]->requests);
    Append(blocks_[slot]->hash);
    MoveBaseTo(slot, Expected());
  }
  void MoveBaseTo(Slot slot, const chain::LevelReader& levels) {
    kv::MemoryTable table;
    table.Put("a", Writer().U8(5).U64(slot).Digest(blocks_.at(slot)->hash).U64(1).bytes());
    table.Put(kv::kRetentionRow,
              kv::EncodeRetention({.policy = {.drop_hashes = true}, .enabled_at = 1}));
    const auto file = CheckpointBuilder::Write(
        directory_.path(), {slot, &table, [this](Slot at) { return blocks_.at(at); }, levels});
    ASSERT_TRUE(file.ok()) << file.status().message();
    ASSERT_TRUE(base_->Set(file.value()).ok());
    replica::LedgerWrite write;
    write.needed = true;
    write.head = ledger_->head();
    write.head.tip = write.head.decided = tree_.size() - 1;
    write.base = {blocks_.at(slot), file.value()->index()->digest(), kThirdVersion};
    ledger_->Commit(write);
  }

  [[nodiscard]] chain::LevelReader Expected() const {
    return [this](std::size_t level, std::uint64_t first, std::size_t count) {
      const auto begin = levels_.at(level).begin() + static_cast<std::ptrdiff_t>(first);
      return std::vector<Hash>(begin, begin + static_cast<std::ptrdiff_t>(count));
    };
  }
  static void Await(const std::function<bool()>& done) {
    for (int i = 0; i < 60'000 && !done(); ++i) {
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    ASSERT_TRUE(done());
  }
  std::unique_ptr<HistoryStore> OpenWhole() {
    auto store = HistoryStore::Open(
                     directory_.path(), ledger_.get(), tree_.size() - 1, [](const auto&) {}, base_)
                     .value();
    Await([&] { return store->progress().is_complete(); });
    return store;
  }
  void ExpectRootsButTheDropped(const HistoryStore& store) const {
    for (const Slot size : {Slot{2}, Slot{256}, base_->slot() + 1, tree_.size()}) {
      EXPECT_EQ(store.RootAt(size), chain::MakeSubtreeRootFn(Expected())(0, size)) << size;
    }
    EXPECT_EQ(store.RootAt(300), std::nullopt);
    EXPECT_FALSE(store.kept_tiles().Covers(299));
  }
  [[nodiscard]] std::uint64_t SpaceOfLevelZero() const {
    struct stat info{};
    EXPECT_EQ(::stat(directory_.Sub("history/0").c_str(), &info), 0);
    return static_cast<std::uint64_t>(info.st_blocks) * 512;
  }

  TempDirectory directory_;
  std::unique_ptr<Ledger> ledger_ = Ledger::Open(directory_.path(), Genesis(), Ours()).value();
  std::shared_ptr<BaseFile> base_ = std::make_shared<BaseFile>();
  std::map<Slot, BlockPtr> blocks_;
  chain::HistoryTree tree_;
  std::array<std::vector<Hash>, 3> levels_;
};

TEST_F(DroppedTilesTest, ANewBaseGivesTheSpaceBackWhileTheNodeRuns) {
  AddBlocksUpTo(2100);
  {
    const auto store = OpenWhole();
    Await([&] { return SpaceOfLevelZero() >= 8 * kTileBytes; });
    MoveBaseTo(2000, store->LevelReader());
    Await([&] { return SpaceOfLevelZero() <= 3 * kTileBytes; });
    ExpectRootsButTheDropped(*store);
  }
  const auto store = OpenWhole();
  ExpectRootsButTheDropped(*store);
  MoveBaseTo(2100, store->LevelReader());
}

// The first base ends a tile of both lower levels, and the second one begins such tiles.
TEST_F(DroppedTilesTest, AHistoryBeginsAtAnInstalledBaseAndGivesTheNextOne) {
  for (const Slot slot : {2 * 65'536 - 1, 3 * 65'536}) {
    InstallAt(slot);
    ExpectRootsButTheDropped(*OpenWhole());
    AddBlocksUpTo(slot + 300);
    const auto store = OpenWhole();
    ExpectRootsButTheDropped(*store);
    EXPECT_LE(SpaceOfLevelZero(), 5 * kTileBytes);
    MoveBaseTo(slot + 300, store->LevelReader());
    EXPECT_EQ(checkpoint::CheckHistory(base_->get()->reader())->Root(), tree_.Root());
  }
}

TEST_F(DroppedTilesTest, DamageAboveADroppedTileNeverGivesAWrongRoot) {
  InstallAt(2000);
  AddBlocksUpTo(2100);
  const std::vector<std::function<void()>> damages = {
      [] {}, [this] { FlipBit(directory_.Sub("history/1"), 3 * sizeof(Hash)); },
      [this] { std::filesystem::resize_file(directory_.Sub("history/1"), 2 * sizeof(Hash)); },
      [this] { std::filesystem::resize_file(directory_.Sub("history/0"), 3 * kTileBytes); },
      [this] { FlipBit(directory_.Sub("history/0"), 5); }};
  for (const auto& damage : damages) {
    damage();
    ExpectRootsButTheDropped(*OpenWhole());
  }
}

}  // namespace
}  // namespace cairn::storage
