#include "cli/file_kind.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <fstream>
#include <string>

#include "tests/unit/storage/temp_directory.h"

namespace cairn::cli {
namespace {

TEST(FileKindTest, RecognizesAFileByItsFirstBytes) {
  storage::TempDirectory directory;
  const auto kind_of = [path = directory.Sub("file")](const std::string& bytes) {
    std::ofstream(path) << bytes;
    return KindOfFile(path).value();
  };
  EXPECT_EQ(kind_of(""), FileKind::kUnknown);
  EXPECT_EQ(kind_of("cairn-fork@v1\nolder "), FileKind::kEvidence);
  EXPECT_EQ(kind_of("\xef\xbb\xbf\r\n  c2sp.org/tlog-proof@v1\r\n"), FileKind::kProof);
  EXPECT_EQ(kind_of("cairnbak\x01 c2sp.org/tlog-proof@v1"), FileKind::kBackup);
  EXPECT_EQ(kind_of("Xairnbak\x01 c2sp.org/tlog-proof@v1"), FileKind::kUnknown);
  EXPECT_EQ(kind_of(R"({ "cairn": 1} {"value":"cairnbak"})"), FileKind::kUnknown);
}

TEST(FileKindTest, DoesNotOpenAPipe) {
  storage::TempDirectory directory;
  ASSERT_EQ(::mkfifo(directory.Sub("pipe").c_str(), 0600), 0);
  EXPECT_EQ(KindOfFile(directory.Sub("pipe")).value(), FileKind::kUnknown);
}

TEST(FileKindTest, ReportsAFileThatOpensButFailsToRead) {
  EXPECT_EQ(KindOfFile("/proc/self/mem").status().message(),
            "can't read /proc/self/mem: Input/output error");
}

}  // namespace
}  // namespace cairn::cli
