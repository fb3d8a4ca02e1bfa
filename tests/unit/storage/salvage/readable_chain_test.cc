#include "storage/salvage/readable_chain.h"

#include <gtest/gtest.h>

#include "tests/unit/storage/chains.h"
#include "tests/unit/storage/ledger_editor.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

class ReadableChainTest : public ::testing::Test {
 protected:
  ReadableChainTest() {
    Ledger::Open(dir_.path(), Genesis(), Ours())
        .value()
        ->Commit(Decide(1, {chain_.begin() + 1, chain_.end()}));
  }
  void Delete(const std::vector<std::string>& keys) const {
    LedgerEditor editor(dir_.path());
    for (const std::string& key : keys) {
      editor.Delete(key);
    }
    editor.Compact();
  }
  [[nodiscard]] auto Open(bool beyond_the_head) const {
    return ReadableChain::Open(dir_.Sub("ledger"), {Genesis()->hash, beyond_the_head});
  }

  TempDirectory dir_{MemoryDirectory()};
  std::vector<BlockPtr> chain_ = Chain(60);
};

TEST_F(ReadableChainTest, ItEndsWithTheHighestBlockThatCanBeReadAndNamesItsGaps) {
  Delete({BlockKey(60), BlockKey(20), BlockKey(21)});
  const auto chain = Open(false).value();
  EXPECT_EQ(chain->recorded_tip(), 60U);
  EXPECT_EQ(chain->record().head.decided, 59U);
  EXPECT_EQ(chain->record().tip_hash, chain_[59]->hash);
  ASSERT_EQ(chain->gaps().size(), 1U);
  EXPECT_EQ(chain->gaps()[0].first, 20U);
  EXPECT_EQ(chain->gaps()[0].last, 21U);
  EXPECT_TRUE(chain->IsSuspect(19));
  EXPECT_FALSE(chain->IsSuspect(22));
  for (Slot slot = 0; slot <= 61; ++slot) {
    EXPECT_EQ(chain->Read(slot).value() == nullptr, slot == 20 || slot == 21 || slot >= 60) << slot;
  }
}

TEST_F(ReadableChainTest, WithoutAHeadItIsFoundFromTheGenesisBlockUp) {
  Delete({std::string(HeadKey())});
  EXPECT_EQ(Open(false).status().code(), Code::kNotFound);
  EXPECT_EQ(Open(true).value()->record().tip_hash, chain_[60]->hash);
}

}  // namespace
}  // namespace cairn::storage
