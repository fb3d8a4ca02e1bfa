// The newest block of an idle node is not known as decided, and the head lies next to it. If they
// rot, the node has a hole; but only if its files show that it had nothing newer.

#include <gtest/gtest.h>

#include "storage/directory/open_or_salvage.h"
#include "storage/ledger/guard.h"
#include "storage/ledger/ledger_fragments.h"
#include "tests/unit/storage/chains.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kNeedle = "Zq8#xW2!";  // in the value of the newest block

class NewestBlockTest : public ::testing::Test {
 protected:
  NewestBlockTest() { Start(); }

  /// Each start gets a new path: a database that met an error keeps its lock.
  void Start() {
    Stop();
    const std::string next = dir_.Sub("node" + std::to_string(++lives_));
    if (!path_.empty()) {
      fs::rename(path_, next);
    }
    path_ = next;
    directory_.emplace(DataDirectory::Open(path_, Genesis()->hash, "test", 1).value());
    auto opened = OpenOrSalvage(&*directory_, Genesis(), Ours(), [](const std::string&) {});
    ASSERT_TRUE(opened.ok()) << opened.status().message();
    opened_ = std::move(opened).value();
  }
  void Stop() {
    opened_ = {};
    directory_.reset();
  }
  /// Accepts a block. The one before it is decided then.
  void Add(const std::string& value) {
    chain_.push_back(Extend(chain_.back(), value));
    replica::LedgerWrite write = Accept(1, {chain_.back()});
    write.head.decided = write.head.tip - 1;
    opened_.ledger->Commit(write);
    head_ = opened_.ledger->head();
    commits_ = opened_.ledger->commits();
  }
  void AddSome(std::size_t padding = 0) {
    Add("one");
    Add("two");
    Add(std::string(padding, 'p') + std::string(kNeedle));
  }
  /// The file of the ledger that has the needle, and its place there.
  [[nodiscard]] std::pair<std::string, std::size_t> Needle() const {
    for (const auto& entry : fs::directory_iterator(path_ + "/ledger")) {
      if (const auto at = ReadFile(entry.path()).find(kNeedle); at != std::string::npos) {
        return {entry.path(), at};
      }
    }
    ADD_FAILURE() << "no file has the needle";
    return {};
  }
  void Rot(std::size_t behind_the_needle = 0) {
    Stop();
    const auto [file, at] = Needle();
    FlipBit(file, at + behind_the_needle);
  }
  void RotTheTableOfTheHead() {
    Stop();
    for (const auto& entry : fs::directory_iterator(path_ + "/ledger")) {
      if (const auto facts = ReadTableSummary(entry.path(), nullptr).value();
          facts && facts->head && facts->head->commits == commits_) {
        FlipBit(entry.path(), 20);
      }
    }
  }
  void ExpectHole() {
    Start();
    ASSERT_FALSE(opened_.discarded);
    Ledger& ledger = *opened_.ledger;
    EXPECT_EQ(ledger.head(), head_);
    EXPECT_EQ(ledger.commits(), commits_);
    ASSERT_EQ(ledger.holes().size(), 1U);
    EXPECT_EQ(ledger.holes()[0].last, head_.tip);
    EXPECT_FALSE(ledger.Read(head_.tip).ok());
    replica::LedgerWrite write;
    write.needed = true;
    write.head = head_;
    write.repaired = {chain_.begin() + 1, chain_.end()};
    ledger.Commit(write);
    EXPECT_EQ(ledger.Check(0, head_.tip, chain_.back()->hash).blocks, chain_.size());
  }
  void ExpectForgotten() {
    Start();
    EXPECT_TRUE(opened_.discarded);
  }
  [[nodiscard]] std::string GuardPath() const { return path_ + "/guard"; }

  TempDirectory dir_{MemoryDirectory()};
  int lives_ = 0;
  std::string path_;
  std::optional<DataDirectory> directory_;
  OpenedLedger opened_;
  std::vector<BlockPtr> chain_ = {Genesis()};
  replica::LedgerHead head_;
  std::uint64_t commits_ = 0;
};

TEST_F(NewestBlockTest, InTheLogItIsAHole) {
  AddSome();
  Rot();
  ExpectHole();
}

TEST_F(NewestBlockTest, InARecordOfSeveralFragmentsItIsAHole) {
  Add(std::string(20'000, 'p'));
  AddSome(20'000);
  Rot();
  ExpectHole();
}

TEST_F(NewestBlockTest, TheHeadBesideItMayRotToo) {
  AddSome();
  Rot(60);
  ExpectHole();
}

TEST_F(NewestBlockTest, InATableItIsAHole) {
  AddSome();
  Start();
  Rot();
  ExpectHole();
}

TEST_F(NewestBlockTest, ALargeOneInTheLogIsAHole) {
  AddSome(40'000);
  Rot();
  ExpectHole();
}

/// A power loss took the guard's last write, and both of the last records are damaged.
TEST_F(NewestBlockTest, WithAnotherLostRecordBehindItTheNodeForgets) {
  AddSome();
  const std::string guard = ReadFile(GuardPath());
  Add("a later one");
  Stop();
  WriteFile(GuardPath(), guard);
  const auto [log, at] = Needle();
  FlipBit(log, at);
  FlipBit(log, ReadFile(log).find("a later one"));
  ExpectForgotten();
}

TEST_F(NewestBlockTest, WithZerosThatMayCoverLaterRecordsTheNodeForgets) {
  AddSome();
  const std::string guard = ReadFile(GuardPath());
  Add("a later one");
  Stop();
  WriteFile(GuardPath(), guard);
  const auto [log, at] = Needle();
  WriteFile(log, ReadFile(log).substr(0, at) + std::string(4096, '\0'));
  ExpectForgotten();
}

TEST_F(NewestBlockTest, AStartTakesBackWhatTheGuardSaysOfAnEarlierOne) {
  Add("first");
  Start();
  const std::string guard = ReadFile(GuardPath());
  AddSome();
  Stop();
  WriteFile(GuardPath(), guard);  // A power loss.
  HeadRecord later;
  later.commits = commits_;
  ASSERT_TRUE(Guard::Open(GuardPath()).value().BeforeStart(later).ok());
  EXPECT_FALSE(Guard::Read(GuardPath()).value()->at_start);
  Start();
  EXPECT_TRUE(Guard::Read(GuardPath()).value()->at_start);
  EXPECT_EQ(Guard::Read(GuardPath()).value()->commits, commits_);
}

TEST_F(NewestBlockTest, InATableWithoutAGuardOfThatStartTheNodeForgets) {
  AddSome();
  const std::string guard = ReadFile(GuardPath());
  Add("a later one");
  Start();
  Rot();
  WriteFile(GuardPath(), guard);
  ExpectForgotten();
}

TEST_F(NewestBlockTest, WithTwoColumnFamiliesARottenLogRecordIsAHole) {
  opened_.ledger->MoveHead();
  AddSome();
  Rot();
  ExpectHole();
}

TEST_F(NewestBlockTest, TheGuardOfTheStartReplacesARottenTableOfTheHeadFamily) {
  opened_.ledger->MoveHead();
  AddSome();
  Start();
  RotTheTableOfTheHead();
  Start();
  EXPECT_TRUE(opened_.salvaged);
  EXPECT_EQ(opened_.ledger->head(), head_);
  EXPECT_TRUE(opened_.ledger->holes().empty());
}

TEST_F(NewestBlockTest, AnOlderGuardDoesNotReplaceARottenTableOfTheHeadFamily) {
  opened_.ledger->MoveHead();
  const std::string guard = ReadFile(GuardPath());
  AddSome();
  Start();
  RotTheTableOfTheHead();
  WriteFile(GuardPath(), guard);
  ExpectForgotten();
}

TEST_F(NewestBlockTest, ANodeOfAClusterThatFormsForgetsItsFirstBlock) {
  Add(std::string(kNeedle));
  Rot();
  ExpectForgotten();
}

}  // namespace
}  // namespace cairn::storage
