#include "storage/salvage/salvage.h"

#include <gtest/gtest.h>

#include "tests/unit/base/common/contains.h"
#include "tests/unit/storage/chains.h"
#include "tests/unit/storage/ledger_editor.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

namespace fs = std::filesystem;

/// The directory of a node that was stopped when 46 of its 48 blocks were decided.
class SalvageTest : public ::testing::Test {
 protected:
  SalvageTest() {
    const auto ledger = Open();
    replica::LedgerWrite write = Accept(3, {chain_.begin() + 1, chain_.end()});
    write.head.decided = 46;
    write.promise = true;
    ledger->Commit(write);
    head_ = ledger->head();
  }

  [[nodiscard]] std::unique_ptr<Ledger> Open() const {
    auto ledger = Ledger::Open(dir_.path(), Genesis(), Ours());
    EXPECT_TRUE(ledger.ok()) << ledger.status().message();
    return std::move(ledger).value();
  }
  void Lose(Slot slot) const {
    LedgerEditor editor(dir_.path());
    editor.Delete(BlockKey(slot));
    editor.Compact();
  }
  Result<SalvageResult> Run(const Ledger::Options& options = Ours()) {
    return Salvage(dir_.path(), Genesis(), options,
                   [this](const std::string& step) { steps_.push_back(step); });
  }
  SalvageResult RunOrFail() {
    const Result<SalvageResult> salvaged = Run();
    EXPECT_TRUE(salvaged.ok()) << salvaged.status().message();
    return salvaged.ok() ? salvaged.value() : SalvageResult();
  }
  /// Expects that the salvage left nothing behind.
  void ExpectUntouched() const {
    for (const char* name : {"quarantine", "ledger.salvage", "ledger.salvaged"}) {
      EXPECT_FALSE(fs::exists(dir_.Sub(name))) << name;
    }
    EXPECT_TRUE(fs::exists(dir_.Sub("ledger/CURRENT")));
  }

  TempDirectory dir_{MemoryDirectory()};
  std::vector<BlockPtr> chain_ = Chain(48);
  replica::LedgerHead head_;
  std::vector<std::string> steps_;
};

TEST_F(SalvageTest, TheNewLedgerIsTheOldOneWhichIsKept) {
  const SalvageResult salvaged = RunOrFail();
  EXPECT_EQ(salvaged.lost_head_reason, "");
  EXPECT_TRUE(salvaged.holes.empty());
  EXPECT_EQ(salvaged.missing_blocks, 0U);
  EXPECT_EQ(salvaged.quarantine_path, dir_.Sub("quarantine/ledger-1"));
  EXPECT_TRUE(fs::exists(salvaged.quarantine_path + "/CURRENT"));
  EXPECT_EQ(steps_.size(), 5U) << "each of them is one that a crash may come before";
  const auto ledger = Open();
  EXPECT_EQ(ledger->head(), head_);
  EXPECT_EQ(ledger->Check(0, 48, ledger->tip_hash()).blocks, 49U);
}

TEST_F(SalvageTest, ALostDecidedBlockIsAHoleWithWhatIsInDoubtBelowIt) {
  Lose(30);
  const SalvageResult salvaged = RunOrFail();
  const std::vector<replica::Hole> expected = {{14, 30, chain_[30]->hash}};
  EXPECT_EQ(salvaged.lost_head_reason, "");
  EXPECT_EQ(salvaged.holes, expected);
  EXPECT_EQ(salvaged.missing_blocks, 1U);
  EXPECT_EQ(Open()->holes(), expected);
}

TEST_F(SalvageTest, ALostBlockThatIsNotDecidedIsAHoleThatNamesItsHash) {
  Lose(47);
  EXPECT_EQ(RunOrFail().lost_head_reason, "");
  EXPECT_EQ(Open()->holes(), (std::vector<replica::Hole>{{31, 47, chain_[47]->hash}}));
  EXPECT_EQ(Open()->head(), head_);
}

TEST_F(SalvageTest, WithoutItsGuardALedgerMayHaveForgottenAndNothingIsChanged) {
  fs::remove(dir_.Sub("guard"));
  EXPECT_TRUE(
      Contains(RunOrFail().lost_head_reason, "the guard file " + dir_.Sub("guard is gone")));
  EXPECT_TRUE(steps_.empty());
  ExpectUntouched();
}

TEST_F(SalvageTest, TheLedgerOfAnotherNodeIsRefusedAndOfAnotherLifeForgotten) {
  Ledger::Options options = Ours();
  options.node = 2;
  const Status refused = Run(options).status();
  EXPECT_EQ(refused.code(), Code::kUsage);
  EXPECT_TRUE(Contains(refused, "is that of node 1 ")) << refused.message();
  options = Ours();
  options.incarnation = 100;
  const Result<SalvageResult> salvaged = Run(options);
  ASSERT_TRUE(salvaged.ok()) << salvaged.status().message();
  EXPECT_TRUE(Contains(salvaged->lost_head_reason, "another incarnation"))
      << salvaged->lost_head_reason;
  ExpectUntouched();
}

TEST(FinishSalvageTest, WhatWasBegunIsTakenBackAndWhatIsCompleteTakesAnEmptyPlace) {
  struct Crash {
    std::vector<std::string> left;
    std::string ledger;  // The directory that becomes the ledger.
  };
  for (const Crash& crash :
       std::vector<Crash>{{{"ledger", "ledger.salvage"}, "ledger"},
                          {{"ledger", "ledger.salvaged"}, "ledger"},
                          {{"ledger.salvaged"}, "ledger.salvaged"},
                          {{"ledger.salvaged", "ledger.salvage"}, "ledger.salvaged"}}) {
    const TempDirectory dir;
    for (const std::string& name : crash.left) {
      fs::create_directory(dir.Sub(name));
      WriteFile(dir.Sub(name + "/was"), name);
    }
    const Status finished = FinishSalvage(dir.path());
    EXPECT_TRUE(finished.ok()) << finished.message();
    EXPECT_EQ(ReadFile(dir.Sub("ledger/was")), crash.ledger);
    EXPECT_EQ(std::distance(fs::directory_iterator(dir.path()), {}), 1) << "nothing else is left";
  }
}

}  // namespace
}  // namespace cairn::storage
