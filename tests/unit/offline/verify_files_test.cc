#include <gtest/gtest.h>

#include "offline/verify.h"
#include "storage/directory/signing_seed.h"
#include "storage/ledger/salvage_mark.h"
#include "storage/state/state.h"
#include "tests/unit/base/common/contains.h"
#include "tests/unit/offline/survivor_fixture.h"

namespace cairn::offline {
namespace {

namespace fs = std::filesystem;

class VerifyFilesTest : public testing::SurvivorTest {
 protected:
  VerifyFilesTest() {
    Write(1, {.round = 1, .tip = 6, .decided = 6});
    const auto index = storage::State::Open(Path(1), {.name = "versions"}).value();
    index->Put("key", "value");
    EXPECT_TRUE(index->Flush().ok());
  }
  /// The oldest one.
  [[nodiscard]] std::string TableOf(const std::string& folder) const {
    const std::string path = Path(1) + "/" + folder;
    return path + "/" + storage::ListFiles(path, ".sst").value().at(0);
  }
  void ExpectNamed(const std::string& path) const {
    const Status problem = Verify(Path(1)).problem;
    EXPECT_EQ(problem.code(), Code::kIntegrity);
    EXPECT_TRUE(Contains(problem, path)) << problem.message();
  }
};

TEST_F(VerifyFilesTest, AFlippedBitInTheIndexOfVersionsIsNamed) {
  EXPECT_TRUE(Verify(Path(1)).ok);
  storage::FlipBit(TableOf("versions"), 5);
  ExpectNamed(Path(1) + "/versions");
}

TEST_F(VerifyFilesTest, TablesWithoutTheirCurrentFileAreNotTakenForNothing) {
  fs::remove(Path(1) + "/versions/CURRENT");
  ExpectNamed(Path(1) + "/versions/CURRENT");
}

TEST_F(VerifyFilesTest, DamageInATableOfTheLedgerIsNamedThoughNoBlockStandsThere) {
  storage::LedgerEditor(Path(1)).Put("x", "old");
  const std::string ledger = Path(1) + "/ledger";
  const std::string table = ledger + "/" + storage::ListFiles(ledger, ".sst").value().back();
  EXPECT_TRUE(Verify(Path(1)).ok);
  storage::FlipBit(table, 5);
  ExpectNamed(table);
}

TEST_F(VerifyFilesTest, ADamagedSigningKeyIsNamed) {
  ASSERT_TRUE(
      storage::LoadOrCreateSigningSeed(storage::DataDirectory::OpenExisting(Path(1)).value()).ok());
  storage::FlipBit(Path(1) + "/key.copy", 20);
  ExpectNamed(Path(1) + "/key.copy");
}

TEST_F(VerifyFilesTest, ASalvageThatIsDueIsNamed) {
  ASSERT_TRUE(storage::MarkForSalvage(Path(1), "a test").ok());
  ExpectNamed(Path(1) + "/salvage");
}

}  // namespace
}  // namespace cairn::offline
