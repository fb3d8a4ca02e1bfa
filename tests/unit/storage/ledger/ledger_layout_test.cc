// The head's column family, and the tables of blocks that RocksDB moves without rewriting them.

#include <gtest/gtest.h>

#include <random>

#include "storage/files/files.h"
#include "storage/ledger/ledger_fragments.h"
#include "storage/salvage/salvage.h"
#include "tests/unit/storage/await_rocksdb.h"
#include "tests/unit/storage/chains.h"
#include "tests/unit/storage/ledger_editor.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

class LedgerLayoutTest : public ::testing::Test {
 protected:
  LedgerLayoutTest() { Restart(); }

  void Restart() {
    ledger_.reset();
    ledger_ = Ledger::Open(dir_.path(), Genesis(), Ours()).value();
    AwaitRocksDb();
  }
  /// Commits `count` blocks. About eight of them fill a table.
  void Append(int count, const std::vector<BlockPtr>& repaired = {}) {
    for (int i = 0; i < count; ++i) {
      std::string value(8000, '\0');
      std::ranges::generate(value, [this] { return static_cast<char>(random_()); });
      chain_.push_back(Extend(chain_.back(), value));
      replica::LedgerWrite write = Decide(1, {chain_.back()});
      write.repaired = repaired;
      ledger_->Commit(write);
      AwaitRocksDb();
    }
  }
  /// Returns the names of the tables that overlap these slots.
  [[nodiscard]] std::vector<std::string> TablesOf(Slot first, Slot last) const {
    std::vector<std::string> names = ListFiles(path_, ".sst").value();
    std::erase_if(names, [&](const std::string& name) {
      const TableSummary facts = ReadTableSummary(path_ + "/" + name, nullptr).value().value();
      return facts.last < first || facts.first > last;
    });
    return names;
  }
  void ExpectNextBlockStaysInItsFirstTable() {
    const Slot slot = chain_.size();
    while (TablesOf(slot, slot).empty()) {
      Append(1);
    }
    const std::vector<std::string> first = TablesOf(slot, slot);
    EXPECT_LT(std::filesystem::file_size(path_ + "/" + first[0]), 100'000U);
    Append(50);
    EXPECT_EQ(TablesOf(slot, slot), first);
  }
  [[nodiscard]] std::size_t CountFamilies() const {
    std::vector<std::string> names;
    EXPECT_TRUE(rocksdb::DB::ListColumnFamilies({}, path_, &names).ok());
    return names.size();
  }
  void MakeHole(Slot first, Slot last) {
    ledger_.reset();
    LedgerEditor(dir_.path()).Put(HolesKey(), EncodeHoles({{first, last, chain_[last]->hash}}));
    Restart();
  }
  /// Cuts the manifest to ever fewer bytes, beside a guard that a power loss has set back to the move of the head.
  void ExpectNoCutRevivesAnOldHead(int blocks) {
    ledger_->MoveHead();
    const std::string guard = ReadFile(dir_.Sub("guard"));
    Append(blocks);
    const replica::LedgerHead newest = ledger_->head();
    ledger_.reset();
    WriteFile(dir_.Sub("guard"), guard);
    const std::string current = ReadFile(path_ + "/CURRENT");
    const std::string manifest = path_ + "/" + current.substr(0, current.find('\n'));
    for (auto size = std::filesystem::file_size(manifest); size > 7; size -= 7) {
      std::filesystem::resize_file(manifest, size);
      const auto opened = Ledger::Open(dir_.path(), Genesis(), Ours(true));
      ASSERT_TRUE(opened.ok() ? opened.value()->head() == newest
                              : opened.status().code() == Code::kIntegrity)
          << size;
    }
    ASSERT_TRUE(Salvage(dir_.path(), Genesis(), Ours(), [](const std::string&) {}).ok());
    Restart();
    ledger_->MoveHead();
    EXPECT_EQ(ledger_->head(), newest);
    EXPECT_EQ(CountFamilies(), 2U);
  }

  TempDirectory dir_{MemoryDirectory()};
  std::string path_ = dir_.Sub("ledger");
  std::mt19937 random_{1};
  std::vector<BlockPtr> chain_ = {Genesis()};
  std::unique_ptr<Ledger> ledger_;
};

TEST_F(LedgerLayoutTest, ANewLedgerDoesNotRewriteBlocks) {
  ledger_->MoveHead();
  Append(12);
  ExpectNextBlockStaysInItsFirstTable();
  Restart();
  ExpectNextBlockStaysInItsFirstTable();
}

TEST_F(LedgerLayoutTest, AnUpgradedLedgerDoesNotRewriteBlocks) {
  Append(50);
  ledger_.reset();
  LedgerEditor(dir_.path()).Compact();  // As in release 0.4, one table has blocks and the head.
  Restart();
  EXPECT_EQ(CountFamilies(), 1U);
  ledger_->MoveHead();
  Append(12);
  ExpectNextBlockStaysInItsFirstTable();
}

TEST_F(LedgerLayoutTest, TheRepairOfAnOldHoleDoesNotRewriteLaterBlocks) {
  ledger_->MoveHead();
  Append(100);
  const std::vector<std::string> tables = TablesOf(30, 80);
  for (const bool with_new_block : {false, true}) {
    MakeHole(5, 5);
    const std::uint64_t commits = ledger_->commits();
    Append(1);
    if (with_new_block) {
      Append(1, {chain_[5]});
    } else {
      ledger_->Commit(
          {.needed = true, .head = ledger_->head(), .blocks = {}, .repaired = {chain_[5]}});
      Append(1);
    }
    Append(40);
    EXPECT_EQ(TablesOf(30, 80), tables);
    Restart();
    EXPECT_TRUE(ledger_->holes().empty());
    EXPECT_EQ(ledger_->commits(), commits + 42);
  }
}

TEST_F(LedgerLayoutTest, TheHolesMoveWithTheHead) {
  Append(5);
  MakeHole(2, 3);
  ledger_->MoveHead();
  Restart();
  EXPECT_EQ(ledger_->holes(), (std::vector<replica::Hole>{{2, 3, chain_[3]->hash}}));
}

TEST_F(LedgerLayoutTest, NeitherColumnFamilyKeepsOldLogs) {
  ledger_->MoveHead();
  Append(30);
  EXPECT_EQ(ListFiles(path_, ".log")->size(), 1U);
  for (std::uint64_t round = 2; round < 1000; ++round) {
    ledger_->Commit(Promise(ledger_->head(), round));
  }
  AwaitRocksDb();
  const std::vector<std::string> logs = ListFiles(path_, ".log").value();
  ASSERT_EQ(logs.size(), 1U);
  EXPECT_LT(std::filesystem::file_size(path_ + "/" + logs[0]), 200'000U);
}

TEST_F(LedgerLayoutTest, ACutManifestDoesNotReviveTheOldHeadInTheLog) {
  ExpectNoCutRevivesAnOldHead(2);
}

TEST_F(LedgerLayoutTest, ACutManifestDoesNotReviveTheOldHeadInATable) {
  Append(1);
  Restart();
  ExpectNoCutRevivesAnOldHead(12);
}

}  // namespace
}  // namespace cairn::storage
