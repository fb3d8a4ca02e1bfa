#include "storage/ledger/mixed_files.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <vector>

#include "base/common/coding.h"
#include "rocksdb/write_batch.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

bool AcceptsNames(const std::string& current, const std::vector<std::string>& names,
                  std::size_t bytes = 0) {
  const TempDirectory directory;
  std::filesystem::create_directory(directory.Sub("ledger"));
  WriteFile(directory.Sub("ledger/CURRENT"), current + "\n");
  for (const std::string& name : names) {
    WriteFile(directory.Sub("ledger/" + name), "");
    std::filesystem::resize_file(directory.Sub("ledger/" + name), bytes);
  }
  return CheckNotMixed(directory.path()).ok();
}

/// The first log has sequence number 5 and incarnation 1.
bool AcceptsSecondLog(std::uint64_t sequence, Incarnation incarnation, Incarnation guarded) {
  HeadRecord head;
  head.node = 1;
  head.commits = 1;
  head.incarnation = guarded;
  LogOrderCheck check("node1", GuardRecord{.commits = 1, .head = {}, .copy = head});
  const auto replay = [&](const char* log, std::uint64_t first, Incarnation owner) {
    head.incarnation = owner;
    rocksdb::WriteBatch batch(Writer().U64(first).U32(0).Take());
    EXPECT_TRUE(batch.Put(HeadKey(), EncodeHead(head)).ok());
    check.LogRecordFound(0, log, batch, nullptr, nullptr);
  };
  replay("4.log", 5, 1);
  replay("9.log", sequence, incarnation);
  return check.status().ok();
}

TEST(MixedFilesTest, OnlyACompletedLaterOpenIsRefused) {
  const std::vector<std::string> names = {"MANIFEST-1", "MANIFEST-5", "MANIFEST-8", "OPTIONS-9"};
  EXPECT_FALSE(AcceptsNames("MANIFEST-5", names));
  EXPECT_TRUE(AcceptsNames("MANIFEST-8", names));
  EXPECT_TRUE(AcceptsNames("MANIFEST-4", names)) << "CURRENT has rotted";
  EXPECT_TRUE(AcceptsNames("MANIFEST-1", names)) << "CURRENT was lost and recreated";
  EXPECT_TRUE(AcceptsNames("MANIFEST-5", names, 8 << 20)) << "a full manifest was being replaced";
  EXPECT_TRUE(AcceptsNames("MANIFEST-5", {"MANIFEST-5", "OPTIONS-7", "MANIFEST-8", "MANIFEST-9"}));
}

TEST(MixedFilesTest, LostRecordsAndANewIncarnationAreNotTakenForAnotherLedger) {
  EXPECT_FALSE(AcceptsSecondLog(5, 1, 1));
  EXPECT_FALSE(AcceptsSecondLog(9, 2, 1));
  EXPECT_TRUE(AcceptsSecondLog(6, 1, 1));
  EXPECT_TRUE(AcceptsSecondLog(9, 1, 1)) << "the first log has lost its end";
  EXPECT_TRUE(AcceptsSecondLog(6, 2, 1)) << "a rejoining node crashed before it wrote its guard";
  EXPECT_TRUE(AcceptsSecondLog(9, 2, 2)) << "a node has rejoined and lost records";
}

}  // namespace
}  // namespace cairn::storage
