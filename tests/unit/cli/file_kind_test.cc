#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <fstream>
#include <string>

#include "cli/verify_command.h"
#include "offline/file_source.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::cli {
namespace {

TEST(FileKindTest, RecognizesAFileByItsFirstBytes) {
  storage::TempDirectory directory;
  const auto kind_of = [path = directory.Sub("file")](const std::string& bytes) {
    std::ofstream(path) << bytes;
    return DetectFileKind(path).value();
  };
  EXPECT_EQ(kind_of(""), FileKind::kUnknown);
  EXPECT_EQ(kind_of("cairn-fork@v1\nolder "), FileKind::kEvidence);
  EXPECT_EQ(kind_of("\xef\xbb\xbf\r\n  c2sp.org/tlog-proof@v1\r\n"), FileKind::kProof);
  EXPECT_EQ(kind_of("cairnbak\x01 c2sp.org/tlog-proof@v1"), FileKind::kBackup);
  EXPECT_EQ(kind_of("Xairnbak\x01 c2sp.org/tlog-proof@v1"), FileKind::kUnknown);
  EXPECT_EQ(kind_of(R"({ "cairn": 1} {"value":"cairnbak"})"), FileKind::kUnknown);
}

TEST(FileKindTest, RecognizesAPipeAndLeavesItsBytesToTheReader) {
  std::array<int, 2> ends{};
  ASSERT_EQ(::pipe(ends.data()), 0);
  ASSERT_EQ(::write(ends[1], "cairnbak!", 9), 9);
  ::close(ends[1]);
  const std::string path = "/dev/fd/" + std::to_string(ends[0]);
  EXPECT_EQ(DetectFileKind(path).value(), FileKind::kBackup);
  EXPECT_EQ(DetectFileKind(path).value(), FileKind::kBackup);
  EXPECT_EQ(offline::ReadSource(offline::MakeFileSource(path), 100).value(), "cairnbak!");
  ::close(ends[0]);
}

TEST(FileKindTest, ReportsAFileThatOpensButFailsToRead) {
  const std::string message = DetectFileKind("/proc/self/mem").status().message();
  EXPECT_TRUE(message.starts_with("could not read /proc/self/mem: Input/output error")) << message;
}

}  // namespace
}  // namespace cairn::cli
