#include <gtest/gtest.h>

#include "storage/files/files.h"
#include "tests/unit/storage/chains.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

TEST(LedgerOptionsTest, BlocksAreNotRewrittenBecauseOfTheirAge) {
  const TempDirectory dir(MemoryDirectory());
  ASSERT_TRUE(Ledger::Open(dir.path(), Genesis(), Ours()).ok());
  const std::vector<std::string> names = ListNames(dir.Sub("ledger")).value();
  std::string in_effect;
  for (const std::string& name : names) {
    in_effect += name.starts_with("OPTIONS-") ? ReadFile(dir.Sub("ledger/" + name)) : "";
  }
  EXPECT_NE(in_effect.find(" periodic_compaction_seconds=0\n"), std::string::npos);
  EXPECT_NE(in_effect.find(" ttl=0\n"), std::string::npos);
}

}  // namespace
}  // namespace cairn::storage
