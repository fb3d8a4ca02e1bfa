#include "storage/files/atomic_file_writer.h"

#include <gtest/gtest.h>

#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

TEST(DraftFileTest, TheNameStandsOnlyForAWholeFile) {
  const TempDirectory dir;
  const std::string path = dir.Sub("file");
  ASSERT_TRUE(AtomicFileWriter::Create(path).value()->Append("given up").ok());
  EXPECT_FALSE(Exists(path).value() || Exists(path + ".new").value());

  ASSERT_TRUE(ReplaceFile(path + ".new", "left by a kill").ok());
  const auto draft = AtomicFileWriter::Create(path);
  ASSERT_TRUE(draft.value()->Append("whole").ok());
  EXPECT_EQ(AtomicFileWriter::Create(path).status().code(), Code::kOther);
  EXPECT_FALSE(Exists(path).value());
  ASSERT_TRUE(draft.value()->Publish().ok());
  EXPECT_EQ(ReadSmallFile(path, 100).value(), "whole");
}

}  // namespace
}  // namespace cairn::storage
