#include "storage/files/io_errors.h"

#include <gtest/gtest.h>

#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

using rocksdb::IOStatus;

TEST(RefusalsTest, TheFirstOneIsToldWithWhatToDoAboutIt) {
  IoErrors refusals;
  refusals.Record(IOStatus::OK());
  refusals.Record(IOStatus::NotSupported("direct reads"));
  EXPECT_FALSE(refusals.first());
  refusals.Record(IOStatus::IOError("While open a file", "/x: Permission denied"));
  refusals.Record(IOStatus::NoSpace("later"));
  ASSERT_TRUE(refusals.first());
  EXPECT_NE(refusals.first()->find("/x: Permission denied. Give this user permission"),
            std::string::npos)
      << *refusals.first();
}

TEST(RefusalsTest, AFileIsMissingOnlyFromADirectoryThatCanBeRead) {
  const TempDirectory dir;
  WriteFile(dir.Sub("f"), "x");
  IoErrors refusals;
  refusals.RecordMissing(dir.Sub("none"), IOStatus::PathNotFound("none"));
  EXPECT_FALSE(refusals.first());
  refusals.RecordMissing(dir.Sub("f/below"), IOStatus::NotFound("below a file"));
  EXPECT_TRUE(refusals.first());
}

TEST(RefusalsTest, WatchedFilesNoteWhatIsRefusedAndNotWhatIsMissing) {
  const TempDirectory dir;
  WriteFile(dir.Sub("f"), "x");
  const auto refusals = std::make_shared<IoErrors>();
  const std::unique_ptr<rocksdb::Env> env = NewMonitoredEnv(nullptr, refusals);
  EXPECT_TRUE(env->FileExists(dir.Sub("f")).ok());
  EXPECT_FALSE(env->FileExists(dir.Sub("none")).ok());
  std::unique_ptr<rocksdb::SequentialFile> file;
  EXPECT_TRUE(env->NewSequentialFile(dir.Sub("none"), &file, {}).IsPathNotFound());
  EXPECT_FALSE(refusals->first());
  // RocksDB reports "not found" for a path that is not a directory.
  std::vector<std::string> names;
  EXPECT_TRUE(env->GetChildren(dir.Sub("f/below"), &names).IsNotFound());
  EXPECT_TRUE(refusals->first());
}

}  // namespace
}  // namespace cairn::storage
