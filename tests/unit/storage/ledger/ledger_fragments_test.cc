#include "storage/ledger/ledger_fragments.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "storage/files/files.h"
#include "tests/unit/storage/chains.h"
#include "tests/unit/storage/ledger_editor.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

class LedgerFragmentsTest : public ::testing::Test {
 protected:
  /// Opens the ledger and commits each block separately.
  void Live(const std::vector<BlockPtr>& blocks, std::uint64_t round = 1) {
    auto ledger = Ledger::Open(dir_.path(), Genesis(), Ours());
    ASSERT_TRUE(ledger.ok()) << ledger.status().message();
    for (const BlockPtr& block : blocks) {
      ledger.value()->Commit(Accept(round, {block}));
    }
    head_ = ledger.value()->head();
    commits_ = ledger.value()->commits();
  }
  /// Moves all data into tables and deletes the logs.
  void MakeTables() const {
    LedgerEditor(dir_.path()).Compact();
    for (const std::string& log : Files(".log")) {
      std::filesystem::remove(log);
    }
  }
  [[nodiscard]] std::vector<std::string> Files(const std::string& ending) const {
    std::vector<std::string> paths = ListFiles(ledger_, ending).value();
    for (std::string& path : paths) {
      path.insert(0, ledger_ + "/");
    }
    return paths;
  }
  [[nodiscard]] LedgerFragments Open() const {
    auto opened = LedgerFragments::Open(ledger_, nullptr);
    EXPECT_TRUE(opened.ok()) << opened.status().message();
    return std::move(opened).value();
  }
  /// Expects to find the blocks from `last` down to `first` by their hashes.
  void ExpectFound(LedgerFragments* fragments, Slot first, Slot last) const {
    for (Slot slot = last + 1; slot-- > first;) {
      const BlockPtr found = fragments->Find(slot, chain_[slot]->hash);
      ASSERT_NE(found, nullptr) << slot;
      EXPECT_EQ(found->encoded, chain_[slot]->encoded);
    }
  }

  TempDirectory dir_{MemoryDirectory()};
  std::string ledger_ = dir_.Sub("ledger");
  std::vector<BlockPtr> chain_ = Chain(12);
  replica::LedgerHead head_;
  std::uint64_t commits_ = 0;
};

TEST_F(LedgerFragmentsTest, BlocksAreFoundInLogsAndInTables) {
  Live({chain_.begin() + 1, chain_.end()});
  for (const bool in_tables : {false, true}) {
    if (in_tables) {
      MakeTables();
    }
    LedgerFragments fragments = Open();
    ExpectFound(&fragments, 0, 12);
    EXPECT_EQ(fragments.Find(13, std::nullopt), nullptr);
    EXPECT_TRUE(fragments.damaged_files().empty());
    EXPECT_TRUE(fragments.CheckNoIoError().ok());
  }
}

TEST_F(LedgerFragmentsTest, OfTwoBlocksOfOneSlotTheHashTellsTheRightOne) {
  const BlockPtr another = Extend(chain_[11], "another");
  Live({chain_.begin() + 1, chain_.end()});
  Live({another}, 2);
  for (const BlockPtr& block : {chain_[12], another}) {
    const BlockPtr found = Open().Find(12, block->hash);
    ASSERT_NE(found, nullptr);
    EXPECT_EQ(found->hash, block->hash);
  }
  EXPECT_EQ(Open().Find(12, std::nullopt)->hash, another->hash) << "the one that was written last";
  EXPECT_EQ(Open().Find(12, chain_[11]->hash), nullptr);
}

TEST_F(LedgerFragmentsTest, TheHeadOfTheLastCommitComesFirst) {
  Live({chain_.begin() + 1, chain_.end()});
  const LedgerFragments fragments = Open();
  ASSERT_GT(fragments.heads().size(), 1U);
  EXPECT_EQ(fragments.heads().front().commits, commits_);
  EXPECT_EQ(fragments.heads().front().head, head_);
  EXPECT_FALSE(fragments.lost_last_record());
}

TEST_F(LedgerFragmentsTest, AHeadOfAnotherFormatVersionIsNoHeadAndIsToldOf) {
  Live({chain_[1]});
  std::string head = LedgerEditor(dir_.path()).Get(HeadKey());
  head[0] = kHeadVersion + 1;
  head.resize(head.size() - kChecksumBytes);
  LedgerEditor(dir_.path()).Put(HeadKey(), head + Checksum(head));
  MakeTables();
  const LedgerFragments fragments = Open();
  EXPECT_TRUE(fragments.heads().empty());
  EXPECT_EQ(fragments.CheckVersionSupported().code(), Code::kUsage);
}

TEST_F(LedgerFragmentsTest, ATableThatIsDamagedIsNamedAndTheRestIsFound) {
  Live({chain_.begin() + 1, chain_.begin() + 9});
  MakeTables();
  const std::vector<std::string> tables = Files(".sst");
  Live({chain_.begin() + 9, chain_.end()});
  for (const std::string& table : tables) {
    std::filesystem::resize_file(table, 100);
  }
  LedgerFragments fragments = Open();
  ExpectFound(&fragments, 9, 12);
  EXPECT_EQ(fragments.Find(8, chain_[8]->hash), nullptr);
  for (const std::string& table : tables) {
    EXPECT_TRUE(fragments.damaged_files().contains(table)) << table;
  }
  EXPECT_TRUE(fragments.CheckNoIoError().ok()) << "damage is no refusal of the system";
}

// A value may look like a record of the log. So a record behind damage, at a position where none
// must begin, is used for blocks, which are verified by hash, but not for promises.
TEST_F(LedgerFragmentsTest, BehindDamageInALogBlocksAreFoundAndNoHeadIsBelieved) {
  chain_ = Chain(15, std::string(1000, 'x'));
  Live({chain_.begin() + 1, chain_.end()});
  const std::string log = Files(".log").back();
  std::string bytes = ReadFile(log);
  ASSERT_GT(bytes.size(), 12'000U);
  ASSERT_LT(bytes.size(), 32'768U) << "the next block of the log would be certain again";
  std::fill_n(bytes.begin() + 4096, 4096, '\0');
  WriteFile(log, bytes);
  LedgerFragments fragments = Open();
  ExpectFound(&fragments, 12, 15);
  EXPECT_TRUE(fragments.lost_last_record());
  EXPECT_TRUE(fragments.damaged_files().contains(log));
  ASSERT_FALSE(fragments.heads().empty());
  EXPECT_LT(fragments.heads().front().commits, 8U);
}

TEST_F(LedgerFragmentsTest, ATableSaysWhichHeadAndWhichBlocksItHolds) {
  Live({chain_.begin() + 1, chain_.end()});
  MakeTables();
  const std::vector<std::string> tables = Files(".sst");
  ASSERT_EQ(tables.size(), 1U);
  const auto facts = ReadTableSummary(tables[0], nullptr);
  ASSERT_TRUE(facts.ok() && facts.value().has_value());
  EXPECT_EQ(facts.value()->first, 0U);
  EXPECT_EQ(facts.value()->last, 12U);
  ASSERT_TRUE(facts.value()->head.has_value());
  EXPECT_EQ(facts.value()->head->head, head_);
  WriteFile(tables[0], "rotten");
  const auto rotten = ReadTableSummary(tables[0], nullptr);
  EXPECT_TRUE(rotten.ok() && !rotten.value().has_value());
}

}  // namespace
}  // namespace cairn::storage
