#include "storage/history/history_store.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "tests/unit/storage/chains.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

constexpr Slot kTileBlocks = HistoryFiles::kTileSize;

class HistoryStoreTest : public ::testing::Test {
 protected:
  HistoryStoreTest() : chain_(Chain(2 * kTileBlocks + 20)) {
    ledger_ = Ledger::Open(directory_.path(), Genesis(), Ours()).value();
    ledger_->Commit(Decide(1, {chain_.begin() + 1, chain_.end()}));
  }
  std::unique_ptr<HistoryStore> Open(Slot decided) {
    return HistoryStore::Open(directory_.path(), ledger_.get(), decided, [](const auto&) {})
        .value();
  }
  Hash RootOf(Slot size) {
    chain::HistoryTree tree;
    for (Slot slot = 0; slot < size; ++slot) {
      tree.Append(chain_[slot]->hash);
    }
    return tree.Root();
  }
  static void AwaitWhole(const HistoryStore& store) {
    while (!store.progress().is_complete()) {
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
  }
  void ExpectRightRoots(const HistoryStore& store, Slot size) {
    EXPECT_EQ(store.progress().size, size);
    for (const Slot at : {Slot{1}, kTileBlocks, size - 1, size}) {
      EXPECT_EQ(store.RootAt(at), RootOf(at)) << at;
    }
    EXPECT_FALSE(store.RootAt(size + 1)) << "what is not decided has no root";
  }

  TempDirectory directory_;
  std::vector<BlockPtr> chain_;
  std::unique_ptr<Ledger> ledger_;
};

TEST_F(HistoryStoreTest, TheHistoryOfAnOldDirectoryIsMadeFromItsChain) {
  const auto store = Open(2 * kTileBlocks);
  AwaitWhole(*store);
  ExpectRightRoots(*store, 2 * kTileBlocks + 1);
  for (Slot slot = 2 * kTileBlocks + 1; slot <= 2 * kTileBlocks + 20; ++slot) {
    store->Add(slot, chain_[slot]->hash);
  }
  AwaitWhole(*store);
  ExpectRightRoots(*store, 2 * kTileBlocks + 21);
}

TEST_F(HistoryStoreTest, BlocksThatComeWhileItIsMadeAreNotLost) {
  const auto store = Open(10);
  for (Slot slot = 11; slot <= 2 * kTileBlocks + 20; ++slot) {
    store->Add(slot, chain_[slot]->hash);
  }
  AwaitWhole(*store);
  ExpectRightRoots(*store, 2 * kTileBlocks + 21);
}

TEST_F(HistoryStoreTest, TheHistoryOfAnotherChainIsMadeAgain) {
  AwaitWhole(*Open(2 * kTileBlocks));
  ASSERT_EQ(std::filesystem::file_size(directory_.Sub("history/0")),
            2 * kTileBlocks * sizeof(Hash));
  FlipBit(directory_.Sub("history/0"), (kTileBlocks + 3) * sizeof(Hash));
  const auto store = Open(2 * kTileBlocks);
  AwaitWhole(*store);
  ExpectRightRoots(*store, 2 * kTileBlocks + 1);
}

TEST_F(HistoryStoreTest, ADamagedTileIsMadeAgain) {
  AwaitWhole(*Open(2 * kTileBlocks));
  FlipBit(directory_.Sub("history/0"), 5 * sizeof(Hash));
  const auto store = Open(2 * kTileBlocks);
  AwaitWhole(*store);
  ExpectRightRoots(*store, 2 * kTileBlocks + 1);
}

TEST_F(HistoryStoreTest, TheScrubRepairsATileThatNobodyReads) {
  const auto store = Open(2 * kTileBlocks);
  AwaitWhole(*store);
  const std::string file = directory_.Sub("history/0");
  const std::string intact = ReadFile(file);
  FlipBit(file, 5 * sizeof(Hash));
  while (ReadFile(file) != intact) {
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  AwaitWhole(*store);
  ExpectRightRoots(*store, 2 * kTileBlocks + 1);
}

TEST_F(HistoryStoreTest, AFileThatRotsOrIsCutInUseNeverGivesAWrongRoot) {
  AwaitWhole(*Open(2 * kTileBlocks));
  const std::string file = directory_.Sub("history/0");
  for (const bool cut : {false, true}) {
    const auto store = Open(2 * kTileBlocks);
    AwaitWhole(*store);
    cut ? std::filesystem::resize_file(file, 10) : FlipBit(file, 5 * sizeof(Hash));
    std::optional<Hash> root = store->RootAt(6);
    for (int i = 0; i < 30'000 && !root; ++i) {
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
      root = store->RootAt(6);
    }
    EXPECT_EQ(root, RootOf(6));
    AwaitWhole(*store);
  }
}

TEST_F(HistoryStoreTest, KeptHeadsComeBackInOrder) {
  ASSERT_TRUE(Open(5)->KeepHead(12, "twelve").ok());
  ASSERT_TRUE(Open(5)->KeepHead(9, "nine").ok());
  EXPECT_EQ(Open(5)->KeptHeads().value(), (std::vector<std::string>{"nine", "twelve"}));
}

}  // namespace
}  // namespace cairn::storage
