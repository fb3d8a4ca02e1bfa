#include "storage/files/rocks.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "rocksdb/table.h"
#include "storage/files/db_out_ptr.h"
#include "tests/unit/storage/await_rocksdb.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

TEST(RocksTest, OnlyDamageIsCalledDamage) {
  IoErrors refusals;
  const auto code = [&refusals](const rocksdb::Status& status) {
    return OpenFailure("/ledger", status, refusals, "Do this.").code();
  };
  EXPECT_EQ(code(rocksdb::Status::Corruption("bad")), Code::kIntegrity);
  EXPECT_EQ(code(rocksdb::Status::PathNotFound("a table")), Code::kIntegrity);
  EXPECT_EQ(code(rocksdb::Status::NotSupported("format version")), Code::kIntegrity);
  EXPECT_EQ(code(rocksdb::Status::NoSpace()), Code::kOther);
  EXPECT_EQ(code(rocksdb::Status::MemoryLimit()), Code::kOther);
  // The system has refused a call, so this is no damage, whatever RocksDB reports.
  refusals.Record(rocksdb::IOStatus::IOError("While open a file: Too many open files"));
  EXPECT_EQ(code(rocksdb::Status::Corruption("can't access a table")), Code::kOther);
}

TEST(RocksTest, NothingGrowsWithoutBound) {
  const rocksdb::Options options = BaseOptions(
      {.write_buffer_bytes = 1 << 20, .block_cache_bytes = 1 << 20, .bloom_filter = true});
  EXPECT_TRUE(options.paranoid_checks);
  EXPECT_EQ(options.max_bgerror_resume_count, 0);
  EXPECT_LE(options.keep_log_file_num * options.max_log_file_size, std::size_t{8} << 20);
  EXPECT_GT(options.max_open_files, 0);
}

TEST(RocksTest, FilesHaveTheFormThatVersion7Reads) {
  const rocksdb::Options options = BaseOptions({});
  const auto* table = options.table_factory->GetOptions<rocksdb::BlockBasedTableOptions>();
  ASSERT_NE(table, nullptr);
  EXPECT_EQ(table->format_version, 5U);
  EXPECT_EQ(table->checksum, rocksdb::kXXH3);
  EXPECT_FALSE(options.level_compaction_dynamic_level_bytes);
}

TEST(RocksTest, TablesAndBlobFilesStayWithinTheLimitOfOpenFiles) {
  const auto open_files = [] {
    return std::distance(std::filesystem::directory_iterator("/proc/self/fd"), {});
  };
  const TempDirectory dir(MemoryDirectory());
  rocksdb::Options options = BaseOptions({.write_buffer_bytes = 1 << 20});
  EXPECT_LE(4 * options.max_open_files,
            512);  // What node/connections.cc keeps for the four shares.
  options.max_open_files = 21;
  options.create_if_missing = options.enable_blob_files = true;
  const auto before = open_files();
  std::unique_ptr<rocksdb::DB> db;
  ASSERT_TRUE(rocksdb::DB::Open(options, dir.path(), DbOutPtr(&db)).ok());
  for (int key = 0; key < 40; ++key) {
    std::string value;
    ASSERT_TRUE(db->Put({}, std::to_string(key), "value").ok());
    ASSERT_TRUE(db->Flush({}).ok());
    ASSERT_TRUE(db->Get({}, std::to_string(key), &value).ok());
  }
  AwaitRocksDb();
  EXPECT_LE(open_files() - before, options.max_open_files);
}

}  // namespace
}  // namespace cairn::storage
