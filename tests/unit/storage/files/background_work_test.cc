#include "storage/files/background_work.h"

#include <gtest/gtest.h>

#include "rocksdb/listener.h"
#include "rocksdb/options.h"
#include "storage/files/files.h"
#include "tests/unit/storage/await_rocksdb.h"
#include "tests/unit/storage/chains.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

TEST(BackgroundWorkTest, AFailedCompactionOfTheLedgerIsLoggedAndCounted) {
  const TempDirectory dir(MemoryDirectory());
  const BlockPtr first =
      chain::Seal(1, Genesis()->hash, 1000, {MakeVersionRequest(kSecondVersion)});
  Ledger::Open(dir.path(), Genesis(), Ours())
      .value()
      ->Commit(Decide(3, {first, Extend(first, "value")}));
  const auto ledger = Ledger::Open(dir.path(), Genesis(), Ours()).value();
  AwaitRocksDb();
  // The compaction can't create its output while the folder is gone.
  std::filesystem::rename(dir.Sub("ledger"), dir.Sub("away"));
  static std::string logged;
  SetBackgroundErrorLogger([](const std::string& message) { logged = message; });
  const std::uint64_t before = BackgroundErrorCount();
  ledger->MoveBase(2, first->hash);
  EXPECT_FALSE(ledger->AwaitReclaim().ok());
  AwaitRocksDb();
  SetBackgroundErrorLogger(nullptr);
  EXPECT_EQ(BackgroundErrorCount(), before + 1);
  EXPECT_NE(logged.find(dir.Sub("ledger")), std::string::npos) << logged;
}

TEST(BackgroundWorkTest, AFlushThatACloseCancelsIsNoError) {
  rocksdb::DBOptions options;
  SetUpBackgroundWork(&options);
  const std::uint64_t before = BackgroundErrorCount();
  rocksdb::Status cancelled = rocksdb::Status::ShutdownInProgress("Database shutdown");
  options.listeners.back()->OnBackgroundError(rocksdb::BackgroundErrorReason::kFlush, &cancelled);
  EXPECT_EQ(BackgroundErrorCount(), before);
}

}  // namespace
}  // namespace cairn::storage
