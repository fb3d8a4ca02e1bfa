#include "offline/import.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "base/common/limits.h"
#include "offline/import_lines.h"
#include "offline/verify.h"
#include "storage/ledger/ledger.h"
#include "tests/unit/offline/export_sample.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::offline {
namespace {

constexpr Micros kImportTime = 1'767'225'650 * kSecond;  // 50 s into 2026

class ImportTest : public ::testing::Test {
 protected:
  Result<ImportResult> ImportText(const std::string& text, bool skips, Micros wall = kImportTime) {
    JsonLinesSource source(backup::MemorySource("keys.jsonl", text), text.size());
    return Import(&source, {out_,
                            {"alpha", {1, 2, 3}, kMaxSessions},
                            InitialMembers({1, 2, 3}).entries,
                            [wall] { return wall; },
                            [](const std::string&) {},
                            [](std::string_view, std::uint64_t, std::uint64_t) {},
                            skips ? std::nullopt : std::optional<Revision>(0)});
  }
  /// Every directory verifies, and has the base.
  static void ExpectSound(const ImportResult& made, bool has_era) {
    ASSERT_EQ(made.directories.size(), 3U);
    for (const NewDirectory& directory : made.directories) {
      const VerifyReport report = Verify(directory.path);
      EXPECT_TRUE(report.ok) << report.problem.message();
      EXPECT_EQ(report.base, kImportSlot);
      EXPECT_EQ(report.decided, kImportSlot + 1);
      EXPECT_EQ(report.state, kImportSlot + 1);
      const auto ledger = storage::Ledger::Open(directory.path, nullptr, {.read_only = true});
      ASSERT_TRUE(ledger.ok()) << ledger.status().message();
      EXPECT_EQ(ledger.value()->base_digest(), made.digest);
      EXPECT_EQ(ledger.value()->era(), has_era ? report.tip_hash : Hash{});
    }
  }

  storage::TempDirectory dir_;
  std::string out_ = dir_.Sub("imported");
};

TEST_F(ImportTest, AllNodesStandOnTheGivenState) {
  const Result<ImportResult> made = ImportText(testing::kSampleExport, false);
  ASSERT_TRUE(made.ok()) << made.status().message();
  EXPECT_EQ(made->new_revision, 90U);
  ExpectSound(made.value(), false);
}

TEST_F(ImportTest, ASkipMovesTheRevisionToTheClockAndBeginsAnEra) {
  const Result<ImportResult> made = ImportText(testing::ExportOf({}), true);
  ASSERT_TRUE(made.ok()) << made.status().message();
  EXPECT_EQ(made->new_revision, 5'000'000U);
  ExpectSound(made.value(), true);
}

TEST_F(ImportTest, AFailureLeavesNothing) {
  const std::string whole = testing::kSampleExport;
  EXPECT_EQ(ImportText(whole.substr(0, whole.size() - 5), false).status().code(), Code::kUsage);
  EXPECT_EQ(ImportText(testing::ExportOf({testing::KeyLine("")}), false).status().code(),
            Code::kUsage);
  const Status behind = ImportText(whole, true, 90).status();
  EXPECT_NE(behind.message().find("clock"), std::string::npos) << behind.message();
  EXPECT_TRUE(std::filesystem::is_empty(dir_.path()));
}

}  // namespace
}  // namespace cairn::offline
