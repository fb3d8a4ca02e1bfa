#include "offline/verify_backup.h"

#include <gtest/gtest.h>
#include <sys/resource.h>
#include <unistd.h>

#include <fstream>

#include "tests/unit/formats/backup/backup_stage.h"
#include "tests/unit/storage/temp_directory.h"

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

TEST(VerifyBackupTest, ReadsMoreFilesThanMayBeOpenAtOnce) {
  const storage::TempDirectory directory;
  const backup::BackupStage stage;
  for (Slot slot = 1; slot <= backup::BackupStage::kLast; ++slot) {
    const Slot first = slot == 1 ? 0 : slot;
    std::ofstream(directory.Sub(backup::ArchiveName(first, slot)))
        << stage.ArchiveFile(first, slot);
  }
  const int lowest_free = ::dup(STDERR_FILENO);
  ASSERT_EQ(::close(lowest_free), 0);
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit low{static_cast<rlim_t>(lowest_free) + 10, before.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &low), 0);
  const Result<BackupVerdict> verdict = VerifyBackup({directory.path()}, {}, true);
  EXPECT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
  ASSERT_TRUE(verdict.ok()) << verdict.status().message();
  EXPECT_EQ(verdict->series.last->slot(), backup::BackupStage::kLast);
}

}  // namespace
}  // namespace cairn::offline
