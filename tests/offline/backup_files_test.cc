#include "offline/backup_files.h"

#include <gtest/gtest.h>

#include <array>

namespace cairn::offline {
namespace {

TEST(BackupFilesTest, RefusesWhatCannotBeReadBeforeAnythingIsRead) {
  for (const std::vector<std::string>& paths :
       {std::vector<std::string>{"/dev/null", "/no/such/file"}, {"/"}, {"-", "-"}}) {
    EXPECT_EQ(OpenBackupFiles(paths).status().code(), Code::kUsage) << paths.back();
  }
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
