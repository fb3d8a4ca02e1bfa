#include "node/background_commit.h"

#include <gtest/gtest.h>

#include <array>
#include <future>

#include "core/chain/block_format.h"
#include "tests/unit/node/fixture.h"

namespace cairn::node {
namespace {

class BackgroundCommitTest : public ::testing::Test {
 protected:
  BackgroundCommitTest() {
    nodes_.Start();
    nodes_.AwaitLeader();
  }
  /// The node takes no further turn, so the test may write to its ledger.
  storage::Ledger& ledger() { return *nodes_.memory(1).ledger; }
  replica::LedgerWrite NextBlock() {
    replica::LedgerWrite write{.needed = true,
                               .head = ledger().head(),
                               .blocks = {},
                               .repaired = {},
                               .only_appends = true};
    write.blocks = {chain::Seal(++write.head.tip, ledger().tip_hash(), 1,
                                {{.client = 1, .sequence = 1, .key = "k"}})};
    return write;
  }

  testing::Nodes nodes_{1};
};

TEST_F(BackgroundCommitTest, TheLedgerShowsTheOldHeadUntilTheCommitIsFinished) {
  const replica::LedgerWrite write = NextBlock();
  const std::uint64_t commits = ledger().commits();
  BackgroundCommit commit(&ledger());
  std::promise<void> disk;
  commit.Begin(write, [done = disk.get_future().share()] { done.wait(); });
  EXPECT_FALSE(commit.is_durable());
  EXPECT_TRUE(ledger().Read(write.head.tip - 1).ok());
  disk.set_value();
  const std::array<net::Port*, 1> ports = {&commit};
  while (!commit.is_durable()) {
    net::WaitFor(ports, -1, {});  // Only the end of the commit wakes it.
  }
  EXPECT_EQ(ledger().commits(), commits);
  EXPECT_EQ(ledger().Read(write.head.tip).status().code(), Code::kNotFound);
  commit.Finish();
  EXPECT_EQ(ledger().commits(), commits + 1);
  EXPECT_EQ(ledger().Read(write.head.tip).value()->hash, write.blocks[0]->hash);
}

TEST_F(BackgroundCommitTest, AnotherWriteToTheLedgerComesAfterIt) {
  const replica::LedgerWrite write = NextBlock();
  BackgroundCommit commit(&ledger());
  commit.Begin(write, [] {});
  ledger().SetEra(write.blocks[0]->hash);
  EXPECT_EQ(ledger().head(), write.head);
  commit.Finish();
  EXPECT_EQ(ledger().era(), write.blocks[0]->hash);
}

}  // namespace
}  // namespace cairn::node
