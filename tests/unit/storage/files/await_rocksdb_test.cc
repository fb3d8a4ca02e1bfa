#include "tests/unit/storage/await_rocksdb.h"

#include <gtest/gtest.h>

#include "storage/files/db_out_ptr.h"
#include "storage/files/files.h"
#include "storage/files/rocks.h"
#include "tests/unit/storage/forgetful_file_system.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

TEST(AwaitRocksDbTest, WaitsForAFlushItsCompactionAndTheDeletionOfTheInputs) {
  const TempDirectory dir;
  const auto disk = std::make_shared<ForgetfulFileSystem>();
  const std::unique_ptr<rocksdb::Env> env = rocksdb::NewCompositeEnv(disk);
  rocksdb::Options options = BaseOptions({.write_buffer_bytes = std::size_t{1} << 20});
  options.env = env.get();
  options.create_if_missing = true;
  options.level0_file_num_compaction_trigger = 2;
  std::unique_ptr<rocksdb::DB> db;
  ASSERT_TRUE(rocksdb::DB::Open(options, dir.path(), DbOutPtr(&db)).ok());
  // These keys enclose the next one, so the compaction must rewrite both tables.
  ASSERT_TRUE(db->Put({}, "a", "old").ok());
  ASSERT_TRUE(db->Put({}, "z", "old").ok());
  ASSERT_TRUE(db->Flush({}).ok());
  const std::vector<std::string> before = ListFiles(dir.path(), ".sst").value();

  // A slow disk exposes a wait that ends early. A correct wait passes at any speed.
  disk->BeforeEach([](const std::string& /*operation*/) {
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  });
  ASSERT_TRUE(db->Put({}, "key", "new").ok());
  rocksdb::FlushOptions in_background;
  in_background.wait = false;
  ASSERT_TRUE(db->Flush(in_background).ok());
  AwaitRocksDb();

  const std::vector<std::string> after = ListFiles(dir.path(), ".sst").value();
  EXPECT_EQ(after.size(), 1U);
  EXPECT_NE(after, before);
}

}  // namespace
}  // namespace cairn::storage
