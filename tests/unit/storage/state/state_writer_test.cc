#include "storage/state/state_writer.h"

#include <gtest/gtest.h>

#include <future>

#include "storage/files/db_out_ptr.h"
#include "storage/state/state_files.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

std::unique_ptr<rocksdb::DB> OpenDatabase(const std::string& path) {
  rocksdb::Options options = StateOptions(nullptr, std::make_shared<StateErrorListener>());
  options.create_if_missing = true;
  std::unique_ptr<rocksdb::DB> db;
  const rocksdb::Status status = rocksdb::DB::Open(options, path, DbOutPtr(&db));
  EXPECT_TRUE(status.ok()) << status.ToString();
  return db;
}

/// An overlay that puts one key and erases another one.
std::shared_ptr<const Overlay> Changes(const std::string& put, const std::string& erased = "none") {
  const auto overlay = std::make_shared<Overlay>();
  overlay->Put(put, "value of " + put);
  overlay->Erase(erased);
  overlay->ApplyPending();
  return overlay;
}

class StateWriterTest : public ::testing::Test {
 protected:
  /// Empty if there is no such key.
  [[nodiscard]] std::string Get(const std::string& key) const {
    std::string value;
    return db_->Get({}, key, &value).ok() ? value : "";
  }

  TempDirectory dir_{MemoryDirectory()};
  std::string path_ = dir_.Sub("state");
  std::unique_ptr<rocksdb::DB> db_ = OpenDatabase(path_);
};

TEST_F(StateWriterTest, WhenItIsIdleTheDatabaseHasWhatTheOverlaysChanged) {
  StateWriter writer(db_.get(), path_);
  EXPECT_TRUE(writer.IsIdle());
  writer.Start(Changes("first"));
  ASSERT_TRUE(writer.Wait().ok());
  EXPECT_TRUE(writer.IsIdle());
  EXPECT_EQ(Get("first"), "value of first");
  writer.Start(Changes("second", "first"));
  EXPECT_TRUE(writer.Wait().ok()) << writer.Wait().ToString();
  EXPECT_EQ(Get("second"), "value of second");
  EXPECT_EQ(Get("first"), "");
}

TEST_F(StateWriterTest, ItEndsWhenWhatItWasGivenIsWritten) {
  StateWriter(db_.get(), path_).Start(Changes("key"));
  EXPECT_EQ(Get("key"), "value of key");
}

// The loop polls Idle and calls Wait, and must not wait for the milliseconds that freeing an overlay takes.
TEST_F(StateWriterTest, FreeingAnOverlayDoesNotCountAsAWrite) {
  std::promise<void> released;
  StateWriter writer(db_.get(), path_);
  writer.Start(Changes("key"));
  ASSERT_TRUE(writer.Wait().ok());
  writer.Discard({nullptr, [release = released.get_future().share()](const Overlay* /*none*/) {
                    release.wait();
                  }});
  EXPECT_TRUE(writer.IsIdle());
  EXPECT_TRUE(writer.Wait().ok());
  released.set_value();
}

TEST_F(StateWriterTest, AFileThatACrashLeftIsRemovedAndNotWrittenInto) {
  const std::string table = dir_.Sub("a table of the database");
  WriteFile(table, "precious");
  std::filesystem::create_hard_link(table, IncomingFilePath(path_));
  StateWriter writer(db_.get(), path_);
  writer.Start(Changes("key"));
  EXPECT_TRUE(writer.Wait().ok()) << writer.Wait().ToString();
  EXPECT_EQ(Get("key"), "value of key");
  EXPECT_EQ(ReadFile(table), "precious");
}

// One value in ten stays, and keeps the file of the other nine alive.
TEST_F(StateWriterTest, OldLargeValuesDoNotFillTheDisk) {
  constexpr int kRounds = 40;
  StateWriter writer(db_.get(), path_);
  const std::string value(10 * kMinBlobBytes, 'v');
  ASSERT_TRUE(db_->SetOptions({{"blob_compression_type", "kNoCompression"}}).ok());
  for (int round = 0; round < kRounds; ++round) {
    const auto overlay = std::make_shared<Overlay>();
    overlay->Put("stays" + std::to_string(round), value);
    for (int key = 0; key < 9; ++key) {
      overlay->Put("changes" + std::to_string(key), value);
    }
    overlay->ApplyPending();
    writer.Start(overlay);
    ASSERT_TRUE(writer.Wait().ok()) << writer.Wait().ToString();
    ASSERT_TRUE(db_->CompactRange({}, nullptr, nullptr).ok());
  }
  std::uint64_t bytes = 0;
  ASSERT_TRUE(db_->GetIntProperty(rocksdb::DB::Properties::kLiveBlobFileSize, &bytes));
  EXPECT_LT(bytes, 4 * (kRounds + 9) * value.size());
  // With small changes, too, the collection ends when enough is collected.
  for (int round = 0; round < kRounds; ++round) {
    writer.Start(Changes("small"));
    ASSERT_TRUE(writer.Wait().ok());
    ASSERT_TRUE(db_->CompactRange({}, nullptr, nullptr).ok());
  }
  EXPECT_FALSE(db_->GetOptions().enable_blob_garbage_collection);
}

TEST(StateWriterErrorTest, AfterAnErrorNothingMoreIsWritten) {
  const TempDirectory dir{MemoryDirectory()};
  const std::string path = dir.Sub("state");
  const std::unique_ptr<rocksdb::DB> db = OpenDatabase(path);
  std::filesystem::create_directory(IncomingFilePath(path));  // The first write fails.
  StateWriter writer(db.get(), path);
  for (int attempt = 0; attempt < 2; ++attempt) {
    writer.Start(Changes("key"));
    EXPECT_FALSE(writer.Wait().ok());
    std::filesystem::remove(IncomingFilePath(path));
  }
  std::string value;
  EXPECT_TRUE(db->Get({}, "key", &value).IsNotFound());
}

}  // namespace
}  // namespace cairn::storage
