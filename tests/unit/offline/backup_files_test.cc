#include "offline/backup_files.h"

#include <gtest/gtest.h>

#include <array>

#include "storage/files/files.h"
#include "tests/unit/formats/backup/backup_stage.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::offline {
namespace {

TEST(BackupFilesTest, RefusesWhatCannotBeReadBeforeAnythingIsRead) {
  for (const std::vector<std::string>& paths :
       {std::vector<std::string>{"/dev/null", "/no/such/file"}, {"/"}, {"-", "-"}}) {
    EXPECT_EQ(OpenBackupFiles(paths).status().code(), Code::kUsage) << paths.back();
  }
}

TEST(BackupFilesTest, ADirectoryStandsForItsArchiveFilesUpToTheNextBackup) {
  const storage::TempDirectory dir;
  for (const char* name : {"0-4.cairn", "0-9.cairn", "5-9.cairn", "10-12.cairn", "13-100.cairn",
                           "101-102.cairn.new"}) {
    ASSERT_TRUE(storage::ReplaceFile(dir.Sub(name), "").ok());
  }
  ASSERT_TRUE(storage::ReplaceFile(dir.Sub("full"), backup::BackupStage().File()).ok());
  const auto names = [&dir](const std::vector<std::string>& paths) {
    std::string all;
    const Result<BackupFiles> files = OpenBackupFiles(paths);
    for (const backup::Source& source : files->sources) {
      all += source.name.substr(dir.path().size());
    }
    return all;
  };
  EXPECT_EQ(names({dir.path()}), "/0-9.cairn/10-12.cairn/full/13-100.cairn");
  EXPECT_EQ(names({dir.path(), dir.Sub("full")}), "/0-9.cairn/10-12.cairn/full");
}

TEST(BackupFilesTest, NotesOnlyArchivedBlocksThatNoLaterFileHas) {
  const storage::TempDirectory dir;
  const backup::BackupStage stage;
  ASSERT_TRUE(storage::ReplaceFile(dir.Sub("0-15.cairn"), "").ok());
  ASSERT_TRUE(storage::ReplaceFile(dir.Sub("full"), stage.File(0, 10)).ok());
  ASSERT_TRUE(storage::ReplaceFile(dir.Sub("short"), stage.File(11, 14)).ok());
  ASSERT_TRUE(storage::ReplaceFile(dir.Sub("long"), stage.File(11, 15)).ok());
  const auto note = [&dir](const std::string& later) {
    ::testing::internal::CaptureStderr();
    EXPECT_TRUE(OpenBackupFiles({dir.path(), dir.Sub("full"), dir.Sub(later)}).ok());
    return ::testing::internal::GetCapturedStderr();
  };
  EXPECT_NE(note("short").find("are left out"), std::string::npos);
  EXPECT_EQ(note("long"), "");
}

TEST(BackupFilesTest, ReadsAFileOfUnknownSize) {
  const Result<BackupFiles> files = OpenBackupFiles({"/dev/zero"});
  ASSERT_TRUE(files.ok());
  EXPECT_EQ(files->bytes, 0U);
  std::array<char, 8> buffer{};
  EXPECT_EQ(files->sources.at(0).read(buffer).value(), buffer.size());
}

}  // namespace
}  // namespace cairn::offline
