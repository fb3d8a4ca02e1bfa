#include "base/system/ownership.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>

#include "tests/unit/storage/temp_directory.h"

namespace cairn::system {
namespace {

TEST(OwnershipTest, ALinkOfAnotherUserInAPublicFolderIsOfAStranger) {
  constexpr uid_t kNobody = 65534;
  const storage::TempDirectory folder;
  const std::string link = folder.Sub("link");
  std::filesystem::permissions(folder.path(), std::filesystem::perms::all);
  EXPECT_FALSE(IsUntrustedPath(link));
  std::filesystem::create_symlink("/", link);
  EXPECT_FALSE(IsUntrustedPath(link));
  if (::geteuid() != 0 || ::lchown(link.c_str(), kNobody, kNobody) != 0) {
    GTEST_SKIP() << "only root can give a file away";
  }
  EXPECT_TRUE(IsUntrustedPath(link));
  std::filesystem::permissions(folder.path(), std::filesystem::perms::owner_all);
  EXPECT_FALSE(IsUntrustedPath(link));
}

}  // namespace
}  // namespace cairn::system
