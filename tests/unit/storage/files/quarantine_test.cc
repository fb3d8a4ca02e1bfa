#include "storage/files/quarantine.h"

#include <gtest/gtest.h>

#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

TEST(QuarantineTest, WhatIsMovedThereStandsUnderTheNextNumber) {
  const TempDirectory dir;
  for (int number = 1; number <= 2; ++number) {
    std::filesystem::create_directory(dir.Sub("state"));
    WriteFile(dir.Sub("state/file"), std::to_string(number));
    const auto moved = MoveToQuarantine(dir.path(), "state");
    ASSERT_TRUE(moved.ok()) << moved.status().message();
    EXPECT_EQ(moved.value(), dir.Sub("quarantine/state-" + std::to_string(number)));
    EXPECT_EQ(ReadFile(moved.value() + "/file"), std::to_string(number));
    EXPECT_FALSE(std::filesystem::exists(dir.Sub("state")));
  }
  EXPECT_EQ(MoveToQuarantine(dir.path(), "state").status().code(), Code::kOther);
}

TEST(QuarantineTest, BytesThatAreKeptReplaceNoOthers) {
  const TempDirectory dir;
  std::filesystem::create_directory(dir.Sub("quarantine"));
  WriteFile(dir.Sub("quarantine/guard-1"), "of an earlier damage");
  const auto kept = WriteToQuarantine(dir.path(), "guard", "bytes");
  ASSERT_TRUE(kept.ok()) << kept.status().message();
  EXPECT_EQ(kept.value(), dir.Sub("quarantine/guard-2"));
  EXPECT_EQ(ReadFile(kept.value()), "bytes");
  EXPECT_EQ(ReadFile(dir.Sub("quarantine/guard-1")), "of an earlier damage");
}

TEST(QuarantineTest, WhatCannotBeMovedStaysWhereItIs) {
  const TempDirectory dir;
  WriteFile(dir.Sub("quarantine"), "not a directory");
  WriteFile(dir.Sub("guard"), "damaged");
  EXPECT_EQ(MoveToQuarantine(dir.path(), "guard").status().code(), Code::kOther);
  EXPECT_EQ(WriteToQuarantine(dir.path(), "guard", "bytes").status().code(), Code::kOther);
  EXPECT_EQ(ReadFile(dir.Sub("guard")), "damaged");
}

}  // namespace
}  // namespace cairn::storage
