#include "base/system/scratch_file.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>

namespace cairn::system {
namespace {

TEST(ScratchFileTest, ReadsFromFileAndMemoryAndLeavesNoName) {
  std::string folder = ::testing::TempDir() + "cairn-scratch-XXXXXX";
  ASSERT_NE(::mkdtemp(folder.data()), nullptr);
  ScratchFile file(folder, 0);
  std::string all;
  for (char letter = 'a'; letter < 'k'; ++letter) {
    all.append(1'000'000, letter);
    ASSERT_TRUE(file.Append(std::string(1'000'000, letter)).ok());
    ASSERT_TRUE(file.Append("-").ok());
    all += '-';
  }
  for (const std::size_t offset : {0, 4'500'000, 8'900'000}) {
    std::string found(all.size() - offset, '\0');
    ASSERT_TRUE(file.Read(offset, found).ok());
    EXPECT_TRUE(found == all.substr(offset)) << offset;
  }
  EXPECT_EQ(std::filesystem::remove_all(folder), 1U);
}

TEST(ScratchFileTest, OnlyManyBytesNeedAFolderWithRoom) {
  const std::string many(std::size_t{4} << 20, 'x');
  ScratchFile homeless("/no/such/folder", 0);
  EXPECT_TRUE(homeless.Append("few").ok());
  EXPECT_EQ(homeless.Append(many).code(), Code::kOther);
  EXPECT_EQ(ScratchFile(::testing::TempDir(), std::uint64_t{1} << 60).Append(many).code(),
            Code::kFull);
}

}  // namespace
}  // namespace cairn::system
