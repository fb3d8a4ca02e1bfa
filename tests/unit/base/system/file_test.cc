#include "base/system/file.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <thread>

#include "tests/unit/storage/temp_directory.h"

namespace cairn::system {
namespace {

TEST(ReadAllTest, ReadsAPipeThatComesInPiecesToItsEnd) {
  int ends[2];
  ASSERT_EQ(::pipe(ends), 0);
  const std::string value(300'000, 'v');
  std::thread writer([&] {
    for (std::size_t at = 0; at < value.size(); at += 1000) {
      ASSERT_EQ(::write(ends[1], value.data() + at, 1000), 1000);
    }
    ::close(ends[1]);
  });
  EXPECT_EQ(ReadAll(ends[0], 1'000'000).value(), value);
  writer.join();
  ::close(ends[0]);
}

TEST(ReadAllTest, StopsAtTheMostThatIsWanted) {
  const int zero = ::open("/dev/zero", O_RDONLY);
  EXPECT_EQ(ReadAll(zero, 100'001).value().size(), 100'001U);
  ::close(zero);
}

TEST(ReadAllTest, AnErrorIsNotTheEnd) {
  const int directory = ::open("/tmp", O_RDONLY);
  EXPECT_EQ(ReadAll(directory, 10).status().message(), "Is a directory");
  ::close(directory);
  EXPECT_EQ(ReadAll(directory, 10).status().message(), "Bad file descriptor");
  const int memory = ::open("/proc/self/mem", O_RDONLY);
  EXPECT_FALSE(ReadAll(memory, 10).ok());
  ::close(memory);
}

TEST(ReplaceFileTest, RenamesOnlyAnApprovedFileAndSetsItsModeDespiteTheUmask) {
  const storage::TempDirectory folder;
  const std::string path = folder.Sub("file");
  const std::string temporary = folder.Sub("temporary");
  storage::WriteFile(path, "old");
  EXPECT_EQ(ReplaceFile(path, temporary, "rejected", {}, [] { return false; }).error_number, 0);
  EXPECT_EQ(storage::ReadFile(path), "old");
  EXPECT_TRUE(std::filesystem::remove(temporary));

  const auto is_complete = [&] { return storage::ReadFile(temporary) == "new"; };
  const mode_t mask = ::umask(077);
  EXPECT_EQ(ReplaceFile(path, temporary, "new", mode_t{0644}, is_complete).error_number, 0);
  ::umask(mask);
  EXPECT_EQ(storage::ReadFile(path), "new");
  EXPECT_EQ(std::filesystem::status(path).permissions(), std::filesystem::perms{0644});
  EXPECT_FALSE(std::filesystem::exists(temporary));
}

TEST(ReplaceFileTest, AnErrorNamesTheStepThatFailed) {
  const storage::TempDirectory folder;
  const std::string path = folder.Sub("directory");
  const std::string temporary = folder.Sub("temporary");
  std::filesystem::create_directory(path);
  const FileError renaming = ReplaceFile(path, temporary, "first");
  EXPECT_EQ(renaming.error_number, EISDIR);
  EXPECT_EQ(renaming.path, path);

  const FileError creating = ReplaceFile(path, temporary, "second");
  EXPECT_EQ(creating.error_number, EEXIST);
  EXPECT_EQ(creating.step, FileError::Step::kCreate);
  EXPECT_EQ(creating.path, temporary);
  EXPECT_EQ(storage::ReadFile(temporary), "first");
}

}  // namespace
}  // namespace cairn::system
