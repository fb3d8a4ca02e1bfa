// A ledger with a base: its commit, reads, holes, salvage and space. power_loss_test.cc tries a power
// loss at each step.

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <random>
#include <thread>

#include "storage/files/files.h"
#include "storage/ledger/guard.h"
#include "storage/ledger/ledger_fragments.h"
#include "storage/salvage/readable_chain.h"
#include "storage/salvage/salvage.h"
#include "tests/unit/storage/await_rocksdb.h"
#include "tests/unit/storage/chains.h"
#include "tests/unit/storage/interrupted_reads.h"
#include "tests/unit/storage/ledger_editor.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

constexpr std::size_t kNoByteLimit = std::size_t{1} << 30;

class LedgerBaseTest : public ::testing::Test {
 protected:
  using Gaps = std::vector<replica::Hole>;

  /// Makes a chain of cluster version 2 with values that do not compress, and commits it up to `tip`.
  void Fill(Slot length, Slot tip, Slot decided, std::size_t value_bytes = 10) {
    std::mt19937 random(5);
    chain_ = {Genesis(),
              chain::Seal(1, Genesis()->hash, 1000, {MakeVersionRequest(kSecondVersion)})};
    while (chain_.size() <= length) {
      std::string value(value_bytes, '\0');
      std::ranges::generate(value, [&random] { return static_cast<char>(random()); });
      chain_.push_back(Extend(chain_.back(), value));
    }
    Reopen();
    if (tip > 0) {
      Append(tip, decided);
    }
  }
  void Append(Slot tip, Slot decided) {
    replica::LedgerWrite write = Accept(3, Blocks(ledger_->head().tip + 1, tip));
    write.head.decided = decided;
    ledger_->Commit(write);
  }
  [[nodiscard]] std::vector<BlockPtr> Blocks(Slot first, Slot last) const {
    const auto some = std::span(chain_).subspan(first, last - first + 1);
    return {some.begin(), some.end()};
  }
  void Reopen(const Ledger::Options& options = Ours()) {
    ledger_.reset();
    auto ledger = Ledger::Open(dir_.path(), Genesis(), options);
    CAIRN_CHECK(ledger.ok(), ledger.status().message().c_str());
    ledger_ = std::move(ledger).value();
  }
  void Reclaimed() const {
    const Status status = ledger_->AwaitReclaim();
    EXPECT_TRUE(status.ok()) << status.message();
  }
  void Prune(Slot slot) const {
    ledger_->MoveBase(slot, digest_);
    Reclaimed();
  }
  void Install(const BlockPtr& block, Slot tip) const {
    replica::LedgerWrite write = Unchanged();
    write.head.tip = tip;
    write.head.decided = std::max(write.head.decided, block->slot());
    write.base = {block, digest_, kSecondVersion};
    ledger_->Commit(write);
  }
  [[nodiscard]] replica::LedgerWrite Unchanged() const {
    replica::LedgerWrite write;
    write.needed = true;
    write.head = ledger_->head();
    return write;
  }
  void Repair(Slot first, Slot last) const {
    replica::LedgerWrite write = Unchanged();
    write.repaired = Blocks(first, last);
    ledger_->Commit(write);
  }
  /// Closes the ledger and deletes the blocks.
  void Lose(const Gaps& holes, bool recorded = true) {
    ledger_.reset();
    LedgerEditor editor(dir_.path());
    for (const replica::Hole& hole : holes) {
      for (Slot slot = hole.first; slot <= hole.last; ++slot) {
        editor.Delete(BlockKey(slot));
      }
    }
    if (recorded) {
      editor.Put(HolesKey(), EncodeHoles(holes));
    }
    editor.Compact();
  }
  SalvageResult SalvageIt() {
    ledger_.reset();
    const SalvageResult salvaged =
        Salvage(dir_.path(), Genesis(), Ours(), [](const std::string&) {}).value();
    EXPECT_EQ(salvaged.lost_head_reason, "");
    Reopen();
    return salvaged;
  }
  [[nodiscard]] replica::Hole Gap(Slot first, Slot last) const {
    return {first, last, chain_[last]->hash};
  }
  void ExpectWhole(Slot base, Slot tip) const {
    EXPECT_EQ(ledger_->base(), base);
    EXPECT_EQ(ledger_->base_digest(), digest_);
    EXPECT_EQ(ledger_->head().tip, tip);
    EXPECT_EQ(ledger_->holes(), Gaps{});
    const Ledger::Checked checked = ledger_->Check(0, tip, ledger_->tip_hash());
    EXPECT_FALSE(checked.highest_bad) << checked.problem.message();
    EXPECT_EQ(checked.blocks, tip - base + 2);
    EXPECT_EQ(ledger_->Read(base).value()->hash, chain_[base]->hash);
    EXPECT_FALSE(ledger_->damage());
  }
  [[nodiscard]] std::vector<std::string> Files(const std::string& ending) const {
    AwaitRocksDb();
    return ListFiles(dir_.Sub("ledger"), ending).value();
  }
  [[nodiscard]] std::uintmax_t BytesOf(const std::string& ending) const {
    std::uintmax_t bytes = 0;
    for (const std::string& name : Files(ending)) {
      bytes += std::filesystem::file_size(dir_.Sub("ledger/" + name));
    }
    return bytes;
  }
  /// The blocks of these slots, as a checkpoint file keeps them.
  [[nodiscard]] Ledger::KeptBlocks Keeping(std::vector<Slot> slots) const {
    return [this, slots = std::move(slots)](Slot slot) -> Result<BlockPtr> {
      return std::ranges::count(slots, slot) > 0 ? Result<BlockPtr>(chain_[slot])
                                                 : Status::NotFound("no such row");
    };
  }

  TempDirectory dir_{MemoryDirectory()};
  const Hash digest_ = Genesis("digest")->hash;
  std::vector<BlockPtr> chain_;
  std::unique_ptr<Ledger> ledger_;
};

using LedgerBaseDeathTest = LedgerBaseTest;

TEST_F(LedgerBaseTest, MovingTheBaseChangesNoRegisterAndDoesNotCountAsACommit) {
  Fill(20, 20, 18);
  const replica::LedgerHead head = ledger_->head();
  const std::uint64_t commits = ledger_->commits();
  for (const Slot base : {1, 2, 10, 18}) {
    Prune(base);
    ExpectWhole(base, 20);
    EXPECT_EQ(Guard::Read(dir_.Sub("guard")).value()->copy->lifecycle.base, base);
    for (const bool read_only : {true, false}) {
      Reopen(Ours(read_only));
      ExpectWhole(base, 20);
      EXPECT_EQ(ledger_->head(), head);
      EXPECT_EQ(ledger_->commits(), commits);
    }
  }
}

TEST_F(LedgerBaseTest, EveryReadOfAPrunedSlotIsCompactedWhileItsBlockIsStillOnTheDisk) {
  Fill(20, 20, 20, 40'000);
  ledger_.reset();
  LedgerEditor(dir_.path()).EditHead([](HeadRecord* head) { head->lifecycle.base = 10; });
  Reopen(Ours(true));
  for (const Slot slot : {1, 5, 9}) {
    for (const Status& status :
         {ledger_->Read(slot).status(), ledger_->ReadRange(slot, 20, 99, kNoByteLimit).status(),
          ledger_->ReadEncoded(slot, 20, 99, kNoByteLimit).status(),
          ledger_->ReadUpperEnd(1, slot, 99, kNoByteLimit).status(),
          ledger_->ReadUnverified(slot).status(), ledger_->HashesOf(slot, 20).status(),
          ledger_->HashesOf(0, slot).status()}) {
      EXPECT_EQ(status.code(), Code::kCompacted) << status.message();
    }
    EXPECT_EQ(ledger_->Check(1, slot, {}).blocks, 0U);
  }
  EXPECT_EQ(ledger_->ReadRange(0, 20, 99, kNoByteLimit).value().size(), 1U);
  EXPECT_EQ(ledger_->ReadEncoded(0, 20, 99, kNoByteLimit).value().size(),
            4 + Genesis()->encoded.size());
  EXPECT_EQ(ledger_->ReadRange(10, 20, 99, kNoByteLimit).value().size(), 11U);
  EXPECT_EQ(ledger_->ReadUpperEnd(1, 20, 99, kNoByteLimit).value().front()->slot(), 10U);
  EXPECT_EQ(ledger_->HashesOf(10, 20).value().size(), 11U);
  EXPECT_TRUE(ledger_->ReadUnverified(10).ok());
  EXPECT_FALSE(ledger_->damage());
}

TEST_F(LedgerBaseTest, OnlyReadTakesBlocksFromTheFileAndItsRotIsNotTheLedgers) {
  Fill(20, 20, 20);
  Prune(10);
  ledger_->SetKeptBlocks(Keeping({0, 1, 4, 10}));
  EXPECT_EQ(ledger_->Read(1).value(), chain_[1]);
  EXPECT_EQ(ledger_->Read(4).value(), chain_[4]);
  EXPECT_EQ(ledger_->Read(5).status().code(), Code::kCompacted);
  EXPECT_EQ(ledger_->ReadRange(1, 20, 99, kNoByteLimit).status().code(), Code::kCompacted);
  EXPECT_EQ(ledger_->ReadUpperEnd(1, 4, 99, kNoByteLimit).status().code(), Code::kCompacted);
  ledger_->SetKeptBlocks([](Slot) -> Result<BlockPtr> { return Status::Integrity("rotten part"); });
  EXPECT_EQ(ledger_->Read(1).status().message(), "rotten part");
  ExpectWhole(10, 20);
}

TEST_F(LedgerBaseTest, AnInstallAboveTheTipKeepsTheBallotsAndTheChainGoesOn) {
  Fill(40, 5, 3);
  const std::uint64_t commits = ledger_->commits();
  Install(chain_[30], 30);
  Reopen();
  ExpectWhole(30, 30);
  EXPECT_EQ(ledger_->head(), (replica::LedgerHead{Ballot(3), Ballot(3), 30, 30}));
  EXPECT_EQ(ledger_->commits(), commits + 1);
  Append(40, 35);
  Reopen();
  ExpectWhole(30, 40);
}

TEST_F(LedgerBaseTest, AnInstallIntoAnEmptyLedgerShutsOlderProgramsOut) {
  Fill(30, 0, 0);
  EXPECT_EQ(ledger_->version(), kFirstVersion);
  Install(chain_[30], 30);
  Reopen();
  ExpectWhole(30, 30);
  EXPECT_EQ(ledger_->version(), kThirdVersion);
}

TEST_F(LedgerBaseTest, AnInstallReplacesUndecidedBlocksOfAnotherLeader) {
  Fill(12, 12, 5);
  chain_.resize(7);
  chain_.push_back(Extend(chain_[6], "other"));
  chain_.push_back(Extend(chain_[7], "other"));
  Install(chain_[8], 8);
  Reopen();
  ExpectWhole(8, 8);
  EXPECT_EQ(SalvageIt().missing_blocks, 0U);
  ExpectWhole(8, 8);
}

TEST_F(LedgerBaseTest, MovingTheBaseStrikesOutTheHolesBelowIt) {
  Fill(20, 20, 20);
  Lose({Gap(2, 3), Gap(7, 9), Gap(11, 12)});
  Reopen();
  Prune(10);
  Reopen();
  EXPECT_EQ(ledger_->holes(), Gaps{Gap(11, 12)});
  Repair(11, 12);
  Repair(2, 3);  // A late answer.
  ExpectWhole(10, 20);
}

TEST_F(LedgerBaseTest, ABaseInAHoleLeavesItsUpperPartAndTheBlocksAbove) {
  Fill(20, 20, 18);
  Lose({Gap(3, 12)});
  Reopen();
  const std::uint64_t commits = ledger_->commits();
  Install(chain_[10], 20);
  Reopen();
  EXPECT_EQ(ledger_->holes(), Gaps{Gap(11, 12)});
  Repair(9, 12);
  ExpectWhole(10, 20);
  EXPECT_EQ(ledger_->commits(), commits);
}

TEST_F(LedgerBaseTest, OneWriteMayBringTheBaseTheRestOfItsHoleAndNewBlocks) {
  Fill(20, 15, 15);
  Lose({Gap(3, 12)});
  Reopen();
  replica::LedgerWrite write = Decide(3, Blocks(16, 20));
  write.base = {chain_[10], digest_, kSecondVersion};
  write.repaired = Blocks(11, 12);
  ledger_->Commit(write);
  ExpectWhole(10, 20);
}

TEST_F(LedgerBaseTest, UndecidedBlocksThatTurnOutNotToStandOnTheBaseAreCutOff) {
  Fill(12, 12, 5);
  Lose({Gap(6, 10)});
  Reopen();
  const BlockPtr decided = Extend(chain_[7], "other");
  Install(decided, 12);
  Repair(9, 10);
  chain_[8] = decided;
  ExpectWhole(8, 8);
  Reopen();
  ExpectWhole(8, 8);
}

TEST_F(LedgerBaseTest, ASalvageEndsAtTheBaseAndSoDoesItsHole) {
  Fill(60, 60, 60);
  Prune(30);
  EXPECT_EQ(SalvageIt().missing_blocks, 0U);
  ExpectWhole(30, 60);
  Lose({Gap(35, 35)}, false);
  EXPECT_EQ(SalvageIt().missing_blocks, 1U);
  EXPECT_EQ(ledger_->holes(), Gaps{Gap(30, 35)});
  Repair(35, 35);
  ExpectWhole(30, 60);
}

TEST_F(LedgerBaseTest, TheLostBlockOfTheBaseComesBackFromTheFile) {
  Fill(30, 30, 30);
  Prune(30);
  Lose({Gap(30, 30)}, false);
  EXPECT_EQ(SalvageIt().holes, Gaps{Gap(30, 30)});
  ledger_->SetKeptBlocks([this](Slot) -> Result<BlockPtr> { return Extend(chain_[29], "other"); });
  EXPECT_EQ(ledger_->holes(), Gaps{Gap(30, 30)});
  ledger_->SetKeptBlocks(Keeping({30}));
  ExpectWhole(30, 30);
}

TEST_F(LedgerBaseTest, ALedgerThatLostTheRecordOfItsBaseGetsItFromTheGuard) {
  Fill(20, 20, 20);
  Prune(10);
  ledger_.reset();
  {
    LedgerEditor editor(dir_.path());
    editor.EditHead([](HeadRecord* head) { head->lifecycle.base = 0; });
    editor.Compact();
  }
  EXPECT_EQ(Ledger::Open(dir_.path(), Genesis(), Ours()).status().code(), Code::kIntegrity);
  EXPECT_EQ(SalvageIt().missing_blocks, 0U);
  ExpectWhole(10, 20);
}

TEST_F(LedgerBaseTest, ARecoveryReadsAPrunedLedgerFromItsBaseOn) {
  Fill(20, 20, 20);
  Prune(10);
  ledger_.reset();
  const auto chain = ReadableChain::Open(dir_.Sub("ledger"), {.genesis = Genesis()->hash}).value();
  EXPECT_EQ(chain->record().lifecycle.base, 10U);
  EXPECT_EQ(chain->record().head.tip, 20U);
  EXPECT_TRUE(chain->gaps().empty());
  for (Slot slot = 0; slot <= 20; ++slot) {
    EXPECT_EQ(chain->Read(slot).value() != nullptr, slot == 0 || slot >= 10) << slot;
  }
}

TEST_F(LedgerBaseTest, TheSpaceInTablesAndLogsComesBack) {
  Fill(400, 0, 0, 2000);
  for (Slot tip = 10; tip <= 300; tip += 10) {
    Append(tip, tip);
  }
  Prune(100);
  SalvageIt();  // Leaves many small tables in the lowest level.
  Append(400, 400);
  ledger_->MoveBase(250, digest_);
  Prune(390);
  ExpectWhole(390, 400);
  ledger_.reset();
  EXPECT_LT(BytesOf(".sst") + BytesOf(".log"), 11 * 2000 + 15'000U);
}

TEST_F(LedgerBaseTest, AStartGivesBackWhatIsLeftAndRewritesNothingOtherwise) {
  Fill(100, 100, 100, 2000);
  ledger_.reset();
  LedgerEditor(dir_.path()).EditHead([this](HeadRecord* head) {
    head->lifecycle.base = 95;
    head->lifecycle.digest = digest_;
  });
  Reopen();
  Reclaimed();
  ExpectWhole(95, 100);
  ledger_.reset();
  EXPECT_LT(BytesOf(".sst"), 25'000U);
  const std::vector<std::string> tables = Files(".sst");
  Reopen();
  Reclaimed();
  EXPECT_EQ(Files(".sst"), tables);
}

TEST_F(LedgerBaseTest, SpaceComesBackAlsoIfTheFlushOfAPruneStartsAnAutomaticCompaction) {
  // Each start writes one table to level 0, and the fourth table starts a compaction.
  Fill(100, 25, 25, 100'000);
  for (const Slot tip : {50, 75, 100}) {
    Reopen();
    Append(tip, tip);
  }
  ASSERT_EQ(Files(".sst").size(), 3U);
  Prune(99);
  ExpectWhole(99, 100);
  ledger_.reset();
  EXPECT_LT(BytesOf(".sst"), 3 * 100'000U);
}

TEST_F(LedgerBaseTest, NoTableSpansTheKeptBlocksAfterAPrune) {
  Fill(21, 20, 20, 2000);
  Reopen();
  Prune(5);
  Append(21, 21);
  Reopen();  // Writes the commits since the prune to a table.
  Reclaimed();
  const auto newest = ReadTableSummary(dir_.Sub("ledger/" + Files(".sst").back()), nullptr);
  EXPECT_EQ(newest.value()->first, 21U);
  ExpectWhole(5, 21);
}

TEST_F(LedgerBaseTest, SpaceComesBackAlsoIfAReadKeptTheTablesDuringTheCompaction) {
  Fill(20, 20, 20, 40'000);
  const InterruptedReads reads;
  Ledger::Options options = Ours();
  options.env = reads.env();
  Reopen(options);
  const std::string newest = Files(".sst").back();
  // Only the compaction writes the genesis block to a newer table.
  const auto is_compacted = [&](const std::string& name) {
    const auto facts = ReadTableSummary(dir_.Sub("ledger/" + name), nullptr);
    return name > newest && facts.ok() && facts.value() && facts.value()->first == 0U;
  };
  InterruptedReads::DuringNextRead([&] {
    ledger_->MoveBase(19, digest_);
    while (std::ranges::none_of(Files(".sst"), is_compacted)) {
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    AwaitRocksDb();
  });
  EXPECT_TRUE(ledger_->Read(20).ok());
  EXPECT_TRUE(InterruptedReads::HasRun());
  Reclaimed();
  EXPECT_LT(BytesOf(".sst"), 4 * 40'000U);
  ledger_.reset();
}

TEST_F(LedgerBaseTest, ATableThatStaysIsReported) {
  Fill(20, 20, 20, 40'000);
  const InterruptedReads reads;
  Ledger::Options options = Ours();
  options.env = reads.env();
  Reopen(options);
  Status reclaimed;
  InterruptedReads::DuringNextRead([&] {
    ledger_->MoveBase(19, digest_);
    reclaimed = ledger_->AwaitReclaim();
  });
  EXPECT_TRUE(ledger_->Read(20).ok());
  EXPECT_NE(reclaimed.message().find(".sst: not deleted"), std::string::npos);
  ledger_.reset();
}

TEST_F(LedgerBaseTest, DamageThatTheReclaimerMeetsIsReported) {
  Fill(20, 20, 20, 40'000);
  Reopen();
  FlipBit(dir_.Sub("ledger/" + Files(".sst").at(0)), 100'000);
  std::vector<Code> reported;
  Ledger::Options options = Ours();
  options.on_reclaim_failure = [&reported](const Status& why) { reported.push_back(why.code()); };
  Reopen(options);
  ledger_->MoveBase(10, digest_);
  EXPECT_EQ(ledger_->AwaitReclaim().code(), Code::kIntegrity);
  EXPECT_EQ(reported, std::vector{Code::kIntegrity});
  EXPECT_TRUE(ledger_->damage());
  ledger_.reset();
}

TEST_F(LedgerBaseTest, CommitsAndChecksGoOnWhileTheBaseMoves) {
  Fill(60, 4, 4, 34'000);
  std::atomic<Slot> decided = 4;
  std::thread scrub([&] {
    for (Slot top = 0; top < 60;) {
      top = decided;
      const Ledger::Checked checked = ledger_->Check(0, top, chain_[top]->hash);
      EXPECT_FALSE(checked.highest_bad) << checked.problem.message();
      const Status read = ledger_->HashesOf(ledger_->base(), top).status();
      EXPECT_TRUE(read.ok() || read.code() == Code::kCompacted) << read.message();
    }
  });
  for (Slot tip = 8; tip <= 60; tip += 4) {
    Append(tip, tip);
    decided = tip;
    ledger_->MoveBase(tip - 5, digest_);
  }
  scrub.join();
  Reopen();  // May cancel a round.
  Reclaimed();
  ExpectWhole(55, 60);
  EXPECT_LT(BytesOf(".sst"), 12 * 34'000U);
}

TEST_F(LedgerBaseDeathTest, ABaseThatWouldLoseOrChangeDecidedBlocksIsRefused) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto with = [this](Slot slot, bool other, Slot tip) {
    std::filesystem::remove_all(dir_.Sub("ledger"));
    std::filesystem::remove(dir_.Sub("guard"));
    Fill(20, 20, 10);
    Prune(5);
    Install(other ? Extend(chain_[slot - 1], "other") : chain_[slot], tip);
  };
  EXPECT_DEATH(with(5, false, 20), "a base only rises");
  EXPECT_DEATH(with(8, false, 8), "a base is decided");
  EXPECT_DEATH(with(10, true, 10), "a decided block never changes");
  EXPECT_DEATH(with(12, true, 20), "the blocks above a base stand on it");
}

}  // namespace
}  // namespace cairn::storage
