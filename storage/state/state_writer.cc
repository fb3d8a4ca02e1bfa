#include "storage/state/state_writer.h"

#include <chrono>
#include <optional>
#include <utility>

#include "base/common/check.h"
#include "core/kv/record.h"
#include "rocksdb/env.h"
#include "rocksdb/snapshot.h"
#include "rocksdb/sst_file_writer.h"
#include "rocksdb/write_batch.h"
#include "storage/state/full_compaction.h"
#include "storage/state/separate_values.h"
#include "storage/state/state_files.h"

namespace cairn::storage {
namespace {

/// A busy writer reuses its batch, because new memory costs a page fault for every 4 KiB.
constexpr auto kBatchKeepTime = std::chrono::seconds(2);

rocksdb::Status WriteOverlayTable(rocksdb::DB* db, const std::string& file,
                                  const Overlay& overlay) {
  const rocksdb::Options options = db->GetOptions();
  // Keep the pages in the cache: they are read at once, and again by the next compaction.
  rocksdb::SstFileWriter writer(rocksdb::EnvOptions(options), options, db->DefaultColumnFamily(),
                                /*invalidate_page_cache=*/false);
  const auto add = [&](std::string_view key, std::optional<std::string_view> value, bool is_merge) {
    return !value     ? writer.Delete(key)
           : is_merge ? writer.Merge(key, *value)
                      : writer.Put(key, *value);
  };
  rocksdb::Status status = writer.Open(file);
  status = status.ok() ? EncodeOverlay(db, overlay, add) : status;
  return status.ok() ? writer.Finish() : status;
}

rocksdb::Status IngestOverlayTable(rocksdb::DB* db, const std::string& file) {
  rocksdb::IngestExternalFileOptions options;
  options.move_files = true;
  // The file is not changed after it was synced; its sequence number is in the manifest.
  options.write_global_seqno = false;
  // The memtable is flushed after every write, so it can't overlap the file.
  options.allow_blocking_flush = false;
  options.verify_checksums_before_ingest = true;
  // Without a snapshot, the first file would leave the sequence number at 0, and a compaction would
  // not preserve the data of a later snapshot with that number.
  const rocksdb::ManagedSnapshot snapshot(db);
  return db->IngestExternalFile({file}, options);
}

/// Writes the overlay with a flush, which puts large values into blob files. Compactions leave
/// those values untouched, so a large record is merged with its predecessor here.
rocksdb::Status WriteByFlush(rocksdb::DB* db, const Overlay& overlay, rocksdb::WriteBatch& batch) {
  // One batch, because a compaction on another thread may flush at any moment (state_eraser.h).
  if (batch.Data().capacity() < overlay.memory_bytes()) {
    batch = rocksdb::WriteBatch(overlay.memory_bytes() + overlay.memory_bytes() / 8);
  }
  const auto add = [&](std::string_view key, std::optional<std::string_view> value, bool is_merge) {
    if (!is_merge || value->size() < kMinLargeRecordBytes) {
      return !value     ? batch.Delete(key)
             : is_merge ? batch.Merge(key, *value)
                        : batch.Put(key, *value);
    }
    rocksdb::PinnableSlice older;  // Records are this large only before cluster version 5.
    const rocksdb::Status read = db->Get({}, db->DefaultColumnFamily(), key, &older);
    const kv::MergedRecord merged(read.ok() ? std::optional(older.ToStringView()) : std::nullopt,
                                  *value);
    return read.ok() || read.IsNotFound() ? batch.Put(key, merged.ToString()) : read;
  };
  rocksdb::Status status = EncodeOverlay(db, overlay, add);
  rocksdb::WriteOptions unlogged;
  unlogged.disableWAL = true;
  status = status.ok() ? db->Write(unlogged, &batch) : status;
  batch.Clear();
  return status.ok() ? db->Flush({}) : status;
}

rocksdb::Status WriteByIngestion(rocksdb::DB* db, const std::string& path, const Overlay& overlay) {
  rocksdb::Status status = RemoveIncomingFile(db->GetEnv(), path);
  if (status.ok()) {
    status = WriteOverlayTable(db, IncomingFilePath(path), overlay);
  }
  return status.ok() ? IngestOverlayTable(db, IncomingFilePath(path)) : status;
}

rocksdb::Status WriteOverlay(rocksdb::DB* db, const std::string& path, const Overlay& overlay,
                             rocksdb::WriteBatch& batch) {
  bool separates = false;
  rocksdb::Status status = UsesSeparateValues(db, overlay, &separates);
  const std::size_t min_blob_bytes = separates ? kMinSeparateBlobBytes : kMinBlobBytes;
  if (status.ok() && db->GetOptions().min_blob_size != min_blob_bytes) {
    status = db->SetOptions({{"min_blob_size", std::to_string(min_blob_bytes)}});
  }
  if (status.ok()) {
    status = overlay.BytesPerEntry() >= min_blob_bytes ? WriteByFlush(db, overlay, batch)
                                                       : WriteByIngestion(db, path, overlay);
  }
  if (status.ok()) {
    LimitLevelZero(db);
  }
  return status.ok() ? UpdateBlobGc(db) : status;
}

std::uint64_t SuperVersionNumber(rocksdb::DB* db) {
  std::uint64_t version = 0;
  db->GetIntProperty(rocksdb::DB::Properties::kCurrentSuperVersionNumber, &version);
  return version;
}

}  // namespace

std::string IncomingFilePath(const std::string& path) { return path + "/overlay.sst"; }

rocksdb::Status RemoveIncomingFile(rocksdb::Env* env, const std::string& path) {
  const std::string file = IncomingFilePath(path);
  const rocksdb::Status exists = env->FileExists(file);
  if (exists.IsNotFound()) {
    return rocksdb::Status::OK();
  }
  return exists.ok() ? env->DeleteFile(file) : exists;
}

StateWriter::StateWriter(rocksdb::DB* db, std::string path) : db_(db), path_(std::move(path)) {
  worker_.Post([] {});  // If no thread can be created, fail at startup and not in a later write.
  UpdateTallies();
}

void StateWriter::Start(std::shared_ptr<const Overlay> frozen) {
  CAIRN_CHECK(IsIdle(), "one overlay is written at a time");
  const auto result = std::make_shared<std::promise<rocksdb::Status>>();
  write_result_ = result->get_future();
  worker_.Post([this, result, overlay = std::move(frozen)] {
    error_ = error_.ok() ? WriteOverlay(db_, path_, *overlay, batch_) : error_;
    UpdateTallies();
    result->set_value(error_);
  });
  worker_.PostWhenIdle(kBatchKeepTime, [this] { batch_ = rocksdb::WriteBatch(); });
}

bool StateWriter::IsIdle() const {
  return !write_result_.valid() ||
         write_result_.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
}

rocksdb::Status StateWriter::Wait() const {
  return write_result_.valid() ? write_result_.get() : rocksdb::Status::OK();
}

void StateWriter::Discard(std::shared_ptr<const Overlay> garbage) {
  worker_.Post([dropped = std::move(garbage)] {});
}

void StateWriter::DeferCompactions(bool defer) {
  worker_.Post([this, defer] { error_ = error_.ok() ? SetCompactionTrigger(db_, defer) : error_; });
}

std::shared_ptr<const Tallies> StateWriter::tallies() {
  const std::uint64_t version = SuperVersionNumber(db_);
  const std::lock_guard<std::mutex> lock(mutex_);
  if (version != tallies_version_ && !std::exchange(is_reload_queued_, true)) {
    worker_.Post([this] { UpdateTallies(); });
  }
  return tallies_;
}

void StateWriter::UpdateTallies() {
  const std::uint64_t version = SuperVersionNumber(db_);
  auto tallies = std::make_shared<const Tallies>(ReadTallies(db_));
  const std::lock_guard<std::mutex> lock(mutex_);
  tallies_ = std::move(tallies);
  tallies_version_ = version;
  is_reload_queued_ = false;
}

}  // namespace cairn::storage
