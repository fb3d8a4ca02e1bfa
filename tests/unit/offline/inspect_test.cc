#include "offline/inspect.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "storage/files/files.h"
#include "tests/unit/storage/chains.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::offline {
namespace {

TEST(InspectionTest, AReplacedBlockIsNotShownInPlaceOfADamagedOne) {
  const storage::TempDirectory directory;
  const std::string path = directory.Sub("node1");
  std::filesystem::create_directory(path);
  const std::vector<BlockPtr> chain = storage::Chain(2, "adopted");
  {
    const auto ledger = storage::Ledger::Open(path, chain[0], storage::Ours());
    ledger.value()->Commit(storage::Accept(1, {storage::Extend(chain[0], "replaced")}));
    ledger.value()->Commit(storage::Accept(2, {chain[1]}));
    ledger.value()->Commit(storage::Accept(2, {chain[2]}));
  }
  const std::string log = path + "/ledger/" + storage::ListFiles(path + "/ledger", ".log")->back();
  storage::FlipBit(log, storage::ReadSmallFile(log, 1 << 26)->find("adopted"));

  Inspection inspection = Inspection::Open(path).value();
  std::vector<Hash> shown;
  const auto note = [&](Slot, const BlockPtr& block) {
    shown.push_back(block ? block->hash : Hash());
  };
  ASSERT_TRUE(inspection.ReadBlocks({}, {}, note).ok());
  EXPECT_EQ(shown, (std::vector{chain[0]->hash, Hash(), chain[2]->hash}));
  EXPECT_EQ(DiskSummaryJson(inspection.summary())["promised"], "2.1");
}

}  // namespace
}  // namespace cairn::offline
