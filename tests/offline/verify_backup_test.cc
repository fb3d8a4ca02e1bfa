#include "offline/verify_backup.h"

#include <gtest/gtest.h>

#include <fstream>

#include "tests/backup/backup_stage.h"
#include "tests/storage/temp_directory.h"

namespace cairn::offline {
namespace {

TEST(VerifyBackupTest, ReplaysASeriesInMemoryOrOnADisk) {
  const storage::TempDirectory directory;
  const std::string full = directory.path() + "/full";
  const std::string later = directory.path() + "/later";
  for (const std::size_t bytes : {5, 500'000}) {
    const backup::BackupStage stage("formed", std::string(bytes, 'v'));
    std::ofstream(full) << stage.File(0, 10);
    std::ofstream(later) << stage.File(11);
    const Result<BackupVerdict> verdict = VerifyBackup({full, later}, stage.trusted());
    ASSERT_TRUE(verdict.ok()) << verdict.status().message();
    EXPECT_EQ(verdict->series.last->hash, stage.At(backup::BackupStage::kLast).hash);
    EXPECT_EQ(verdict->revision, 17U);  // 16 puts
    EXPECT_EQ(VerifyBackup({later, full}, {}).status().code(), Code::kIntegrity);
  }
}

}  // namespace
}  // namespace cairn::offline
