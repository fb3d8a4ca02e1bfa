#include "storage/state/state_files.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <vector>

#include "base/common/limits.h"
#include "core/kv/record.h"
#include "rocksdb/merge_operator.h"
#include "rocksdb/perf_context.h"
#include "rocksdb/wal_filter.h"
#include "storage/files/rocks.h"

namespace cairn::storage {
namespace {

constexpr int kStateCompactionTrigger = 3;
constexpr int kRebuildCompactionTrigger = 12;
constexpr std::size_t kBlobVerifyChunkBytes = std::size_t{4} << 20;
/// A compaction collects at most a quarter of the blob files, in steps of 1 / kBlobGcSteps.
constexpr std::uint64_t kBlobGcSteps = 64;
constexpr std::uint64_t kMaxBlobGcSteps = 16;
/// Larger than any overlay, because a flush must not split an overlay (state_writer.h).
constexpr std::size_t kStateWriteBufferBytes = std::size_t{256} << 20;

/// Bytes of the records that merges on this thread replaced. RocksDB counts only compressed sizes.
thread_local std::uint64_t replaced_bytes = 0;

/// Merges the records of a key, oldest first (core/kv/record.h). Only the last value is copied.
void MergeRecords(std::optional<std::string_view> oldest, const std::vector<rocksdb::Slice>& newer,
                  std::string* merged) {
  std::string_view value;
  for (const rocksdb::Slice& record : newer) {
    const kv::MergedRecord step(oldest, record.ToStringView());
    value = step.value();
    oldest = merged->assign(step.head());
  }
  merged->append(value);
}

class RecordMergeOperator final : public rocksdb::MergeOperator {
 public:
  bool FullMergeV2(const MergeOperationInput& input, MergeOperationOutput* output) const override {
    const rocksdb::Slice* const oldest = input.existing_value;
    replaced_bytes += oldest == nullptr ? 0 : oldest->size();
    MergeRecords(oldest == nullptr ? std::nullopt : std::optional(oldest->ToStringView()),
                 input.operand_list, &output->new_value);
    return true;
  }
  bool PartialMergeMulti(const rocksdb::Slice& /*key*/, const std::deque<rocksdb::Slice>& records,
                         std::string* merged, rocksdb::Logger* /*logger*/) const override {
    MergeRecords(records.front().ToStringView(), std::vector(records.begin() + 1, records.end()),
                 merged);
    return true;
  }
  [[nodiscard]] const char* Name() const override { return "cairn.record"; }
};

/// A state writes no log, so any log record is foreign. Replaying it could abort the process.
struct IgnoreLogs final : rocksdb::WalFilter {
  WalProcessingOption LogRecord(const rocksdb::WriteBatch& /*batch*/,
                                rocksdb::WriteBatch* /*replacement*/,
                                bool* /*replaces*/) const override {
    return WalProcessingOption::kIgnoreCurrentRecord;
  }
  [[nodiscard]] const char* Name() const override { return "IgnoreLogs"; }
};

}  // namespace

void StateErrorListener::OnBackgroundError(rocksdb::BackgroundErrorReason /*reason*/,
                                           rocksdb::Status* error) {
  const std::lock_guard<std::mutex> lock(mutex_);
  if (!has_error()) {
    first_error_ = *error;
    has_error_.store(true, std::memory_order_release);
  }
}

rocksdb::Status StateErrorListener::first_error() const {
  const std::lock_guard<std::mutex> lock(mutex_);
  return first_error_;
}

rocksdb::Options StateOptions(rocksdb::Env* env,
                              const std::shared_ptr<StateErrorListener>& listener) {
  rocksdb::Options options = BaseOptions({.write_buffer_bytes = kStateWriteBufferBytes,
                                          .block_cache_bytes = std::size_t{8} << 20,
                                          .bloom_filter = true});
  if (env != nullptr) {
    options.env = env;
  }
  options.merge_operator = std::make_shared<RecordMergeOperator>();
  options.listeners.push_back(listener);
  static auto* const ignore_logs = new IgnoreLogs;  // A database may stay open until the exit.
  options.wal_filter = ignore_logs;
  options.avoid_flush_during_shutdown = true;
  // Each overlay becomes a file over the whole key range, so it always lands in level 0. While the
  // other data is small, it is one sorted run, which every compaction rewrites. So it pays to wait
  // for a few overlays, and only the waiting files waste space.
  options.level0_file_num_compaction_trigger = kStateCompactionTrigger;
  options.level_compaction_dynamic_level_bytes = true;
  options.max_bytes_for_level_base = std::uint64_t{256} << 20;
  options.target_file_size_base = std::uint64_t{16} << 20;
  options.bytes_per_sync = std::uint64_t{1} << 20;
  // A writer waits for the disk, so that no backlog of dirty pages builds up.
  options.strict_bytes_per_sync = true;
  options.enable_blob_files = true;
  options.blob_compression_type = options.compression;
  options.min_blob_size = kMinBlobBytes;
  options.blob_file_size = std::uint64_t{64} << 20;
  return options;
}

rocksdb::Status RemoveEmptyLogs(rocksdb::Env* env, const std::string& path) {
  std::vector<rocksdb::Env::FileAttributes> files;
  rocksdb::Status status = env->GetChildrenFileAttributes(path, &files);
  for (const rocksdb::Env::FileAttributes& file : files) {
    if (status.ok() && file.size_bytes == 0 && file.name.ends_with(".log")) {
      status = env->DeleteFile(path + "/" + file.name);
    }
  }
  return status;
}

rocksdb::Status SetCompactionTrigger(rocksdb::DB* db, bool rebuilding) {
  const int files = rebuilding ? kRebuildCompactionTrigger : kStateCompactionTrigger;
  return db->SetOptions({{"level0_file_num_compaction_trigger", std::to_string(files)}});
}

double BlobGcCutoff(const BlobUsage& bytes) {
  if (bytes.garbage <= 2 * (bytes.total - bytes.garbage)) {
    return 0;
  }
  const std::uint64_t usable = bytes.free - std::min(bytes.free, kDiskFloorBytes);
  const std::uint64_t steps = std::min(kMaxBlobGcSteps, kBlobGcSteps * usable / bytes.total);
  return static_cast<double>(steps) / kBlobGcSteps;
}

std::uint64_t FreeSpaceAt(rocksdb::DB* db) {
  std::uint64_t bytes = 0;
  return db->GetEnv()->GetFreeSpace(db->GetName(), &bytes).ok() ? bytes : 0;
}

BlobUsage GetBlobUsage(rocksdb::DB* db) {
  BlobUsage bytes;
  db->GetIntProperty(rocksdb::DB::Properties::kLiveBlobFileSize, &bytes.total);
  db->GetIntProperty(rocksdb::DB::Properties::kLiveBlobFileGarbageSize, &bytes.garbage);
  bytes.free = FreeSpaceAt(db);
  return bytes;
}

rocksdb::Status UpdateBlobGc(rocksdb::DB* db) {
  const double cutoff = BlobGcCutoff(GetBlobUsage(db));
  const rocksdb::Options now = db->GetOptions();
  const double before =
      now.enable_blob_garbage_collection ? now.blob_garbage_collection_age_cutoff : 0;
  return cutoff == before
             ? rocksdb::Status::OK()
             : db->SetOptions({{"enable_blob_garbage_collection", cutoff > 0 ? "true" : "false"},
                               {"blob_garbage_collection_age_cutoff", std::to_string(cutoff)}});
}

rocksdb::Status VerifyBlobFiles(rocksdb::DB* db,
                                const std::function<bool(std::size_t bytes)>& on_progress) {
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  rocksdb::Status status;
  // RocksDB verifies a blob when it reads it. Each chunk uses a new iterator, because an iterator
  // pins all current files.
  std::uint64_t blob_bytes = 0;
  db->GetIntProperty(rocksdb::DB::Properties::kLiveBlobFileSize, &blob_bytes);
  std::string next;
  for (bool more = blob_bytes > 0; status.ok() && more;) {
    const std::unique_ptr<rocksdb::Iterator> it(db->NewIterator(options));
    std::size_t bytes = 0;
    for (it->Seek(next); it->Valid() && bytes < kBlobVerifyChunkBytes; it->Next()) {
      bytes += it->key().size() + it->value().size();
    }
    status = it->status();
    next = it->Valid() ? it->key().ToString() : std::string();
    more = on_progress(bytes) && !next.empty();
  }
  return status;
}

std::uint64_t BytesLoadedByThisThread() {
  return rocksdb::get_perf_context()->block_read_byte + replaced_bytes;
}

Status StateFailure(const char* what, const std::string& path, const rocksdb::Status& status,
                    const IoErrors& io_errors) {
  const std::string begin = std::string("could not ") + what + " the state " + path +
                            ": RocksDB says \"" + status.ToString() + "\". ";
  if (IsDamage(status, io_errors)) {
    return Status::Integrity(begin +
                             "It is damaged, but nothing is lost: move that directory away, and "
                             "the node rebuilds it from the chain.");
  }
  return Status::Other(begin + io_errors.first().value_or("Start the node again.") +
                       " What was not written is replayed from the chain.");
}

}  // namespace cairn::storage
