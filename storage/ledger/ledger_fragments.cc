#include "storage/ledger/ledger_fragments.h"

#include <algorithm>
#include <limits>

#include "base/common/return_if_error.h"
#include "rocksdb/env.h"
#include "rocksdb/sst_file_reader.h"
#include "rocksdb/write_batch.h"
#include "storage/files/files.h"
#include "storage/files/rocks.h"
#include "storage/ledger/block_files.h"
#include "storage/ledger/log_scan.h"

namespace cairn::storage {
namespace {

rocksdb::Options TableReaderOptions(rocksdb::Env* env) {
  rocksdb::Options options =
      BaseOptions({.write_buffer_bytes = 0, .block_cache_bytes = 0, .bloom_filter = false});
  options.env = env;
  return options;
}

rocksdb::ReadOptions UncachedReadOptions() {
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  return options;
}

/// Calls back for each put of a batch, and ignores deletions.
class PutVisitor final : public rocksdb::WriteBatch::Handler {
 public:
  using Callback = std::function<void(std::string_view key, std::string_view value)>;
  explicit PutVisitor(Callback callback) : callback_(std::move(callback)) {}

  rocksdb::Status PutCF(std::uint32_t /*family*/, const rocksdb::Slice& key,
                        const rocksdb::Slice& value) override {
    callback_(key.ToStringView(), value.ToStringView());
    return rocksdb::Status::OK();
  }
  rocksdb::Status DeleteCF(std::uint32_t /*family*/, const rocksdb::Slice& /*key*/) override {
    return rocksdb::Status::OK();
  }
  void LogData(const rocksdb::Slice& /*blob*/) override {}

 private:
  Callback callback_;
};

Status IncompleteReadError(const std::string& path, const std::string& io_error) {
  return Status::Other("could not read all of " + path +
                       ", of which nothing was changed: " + io_error);
}

std::optional<TableSummary> SummarizeTable(const std::string& path, rocksdb::Env* env) {
  rocksdb::SstFileReader reader(TableReaderOptions(env));
  if (!reader.Open(path).ok()) {
    return std::nullopt;
  }
  TableSummary summary;
  const std::unique_ptr<rocksdb::Iterator> iter(reader.NewIterator(UncachedReadOptions()));
  iter->Seek(rocksdb::Slice(HeadKey().data(), HeadKey().size()));
  if (iter->Valid() && iter->key().ToStringView() == HeadKey()) {
    if (Result<HeadRecord> head = DecodeHead(iter->value().ToStringView()); head.ok()) {
      summary.head = head.value();
    }
  }
  iter->SeekToFirst();
  const std::optional<Slot> first =
      iter->Valid() ? SlotOfKey(iter->key().ToStringView()) : std::nullopt;
  iter->SeekForPrev(BlockKey(std::numeric_limits<Slot>::max()));
  const std::optional<Slot> last =
      iter->Valid() ? SlotOfKey(iter->key().ToStringView()) : std::nullopt;
  if (first && last) {
    summary.first = *first;
    summary.last = *last;
  }
  return summary;
}

}  // namespace

/// A table file, which is open only while Find searches within its range of slots.
struct LedgerFragments::Table {
  std::string path;
  rocksdb::Env* env = nullptr;
  Slot first = 0;
  Slot last = std::numeric_limits<Slot>::max();
  std::unique_ptr<rocksdb::SstFileReader> reader;
  std::unique_ptr<rocksdb::Iterator> iter;
  std::string open_error;

  bool Open() {
    if (iter != nullptr || !open_error.empty()) {
      return iter != nullptr;
    }
    reader = std::make_unique<rocksdb::SstFileReader>(TableReaderOptions(env));
    if (const rocksdb::Status status = reader->Open(path); !status.ok()) {
      open_error = status.ToString();
      Close();
      return false;
    }
    iter.reset(reader->NewIterator(UncachedReadOptions()));
    return true;
  }
  void Close() {
    iter.reset();
    reader.reset();
  }
  void RecordReadError(const rocksdb::Status& status) {
    if (!status.ok() && read_error.empty()) {
      read_error = status.ToString();
    }
  }
  std::optional<std::string_view> Get(std::string_view key) {
    iter->Seek(rocksdb::Slice(key.data(), key.size()));
    RecordReadError(iter->status());
    return iter->Valid() && iter->key().ToStringView() == key
               ? std::optional(iter->value().ToStringView())
               : std::nullopt;
  }
  /// Like Get, but first tries one step back from the current position, which avoids a seek.
  std::optional<std::string_view> GetInReverseScan(Slot slot) {
    const std::string key = BlockKey(slot);
    if (iter->Valid() && iter->key().compare(key) > 0) {
      iter->Prev();
    }
    return iter->Valid() && iter->key() == key ? std::optional(iter->value().ToStringView())
                                               : Get(key);
  }
  /// Sets `first` and `last`. A bound that damage hides stays as wide as possible.
  void FindRange() {
    iter->SeekForPrev(BlockKey(std::numeric_limits<Slot>::max()));
    RecordReadError(iter->status());
    if (iter->Valid() && SlotOfKey(iter->key().ToStringView())) {
      last = *SlotOfKey(iter->key().ToStringView());
    } else if (iter->status().ok()) {
      first = 1;
      last = 0;
      return;
    }
    iter->SeekToFirst();
    RecordReadError(iter->status());
    if (iter->Valid() && SlotOfKey(iter->key().ToStringView())) {
      first = *SlotOfKey(iter->key().ToStringView());
    }
  }

  std::string read_error;
};

Result<std::optional<TableSummary>> ReadTableSummary(const std::string& path, rocksdb::Env* env) {
  const auto io_errors = std::make_shared<IoErrors>();
  const std::unique_ptr<rocksdb::Env> monitored_env = NewMonitoredEnv(env, io_errors);
  const std::optional<TableSummary> summary = SummarizeTable(path, monitored_env.get());
  return io_errors->first()
             ? Result<std::optional<TableSummary>>(IncompleteReadError(path, *io_errors->first()))
             : Result<std::optional<TableSummary>>(summary);
}

Status VerifyTables(const std::string& ledger_dir) {
  const Result<std::vector<std::string>> tables = ListFiles(ledger_dir, ".sst");
  CAIRN_RETURN_IF_ERROR(tables.status());
  const auto io_errors = std::make_shared<IoErrors>();
  const std::unique_ptr<rocksdb::Env> monitored_env = NewMonitoredEnv(nullptr, io_errors);
  for (const std::string& name : tables.value()) {
    const std::string path = ledger_dir + "/" + name;
    rocksdb::SstFileReader reader(TableReaderOptions(monitored_env.get()));
    const rocksdb::Status status = reader.Open(path).ok()
                                       ? reader.VerifyChecksum(UncachedReadOptions())
                                       : rocksdb::Status::OK();
    if (const auto io_error = io_errors->first()) {
      return IncompleteReadError(path, *io_error);
    }
    if (!status.ok()) {
      return Status::Integrity("the table " + path + " is damaged: RocksDB says \"" +
                               status.ToString() +
                               "\". Its node salvages the ledger when it meets that place.");
    }
  }
  return Status::Ok();
}

LedgerFragments::LedgerFragments(LedgerFragments&&) noexcept = default;
LedgerFragments::~LedgerFragments() = default;

void LedgerFragments::AddHead(std::string_view bytes) {
  Result<HeadRecord> head = DecodeHead(bytes);
  if (head.ok()) {
    heads_.push_back(head.value());
  } else if (head.status().code() == Code::kUsage && bytes != MovedHeadMarker()) {
    version_error_ = head.status();
  }
}

Status LedgerFragments::CheckVersionSupported() const {
  return version_error_.ok()
             ? Status::Ok()
             : Status::Usage("the ledger " + path_ + " is not usable: " + version_error_.message() +
                             ". Start the program that wrote it, or name another directory.");
}

void LedgerFragments::AddTable(const std::string& path) {
  auto table = std::make_unique<Table>();
  table->path = path;
  table->env = env_.get();
  if (!table->Open()) {
    damaged_files_.emplace(path, table->open_error);
    head_hidden_ = true;
    return;
  }
  if (const auto head = table->Get(HeadKey())) {
    AddHead(*head);
  }
  head_hidden_ = head_hidden_ || !table->read_error.empty();
  table->FindRange();
  table->Close();
  if (!table->read_error.empty()) {
    damaged_files_.emplace(path, table->read_error);
  }
  tables_.push_back(std::move(table));
}

Status LedgerFragments::CheckNoIoError() const {
  const auto io_error = io_errors_->first();
  return io_error ? IncompleteReadError(path_, *io_error) : Status::Ok();
}

Status LedgerFragments::AddLog(const std::string& path) {
  Result<std::string> bytes = ReadSmallFile(path, kMaxLogBytes);
  CAIRN_RETURN_IF_ERROR(bytes.status());
  const LogScan scan = ScanLog(bytes.value());
  if (scan.damaged) {
    damaged_files_.emplace(path, "from byte " + std::to_string(scan.intact_bytes) + " on");
  }
  if (scan.damaged || !scan.records.empty()) {
    lost_last_record_ = scan.lost_last_record;  // The newest non-empty log decides.
    ends_with_one_bad_record_ = scan.ends_with_one_bad_record;
    logs_unused_ = false;
  }
  bool at_boundary = false;
  PutVisitor visitor([&](std::string_view key, std::string_view value) {
    if (key == HeadKey()) {
      if (at_boundary) {
        AddHead(value);
      }
    } else if (const auto slot = SlotOfKey(key)) {
      logged_blocks_[*slot].emplace_back(value);
    }
  });
  for (const LogScan::Record& record : scan.records) {
    at_boundary = record.at_boundary;
    if (const rocksdb::Status status = rocksdb::WriteBatch(record.bytes).Iterate(&visitor);
        !status.ok()) {
      damaged_files_.emplace(path, status.ToString());
    }
  }
  return Status::Ok();
}

Result<LedgerFragments> LedgerFragments::Open(const std::string& ledger_dir, rocksdb::Env* env) {
  LedgerFragments fragments;
  fragments.path_ = ledger_dir;
  fragments.env_ = NewMonitoredEnv(env, fragments.io_errors_);
  const Result<std::vector<std::string>> tables = ListFiles(ledger_dir, ".sst");
  const Result<std::vector<std::string>> logs = ListFiles(ledger_dir, ".log");
  for (const auto& listed : {tables, logs}) {
    CAIRN_RETURN_IF_ERROR(listed.status());
  }
  for (const std::string& name : tables.value()) {
    fragments.AddTable(ledger_dir + "/" + name);
  }
  fragments.logs_unused_ = !logs->empty();
  for (const std::string& name : logs.value()) {
    CAIRN_RETURN_IF_ERROR(fragments.AddLog(ledger_dir + "/" + name));
  }
  CAIRN_RETURN_IF_ERROR(fragments.CheckNoIoError());
  std::ranges::stable_sort(fragments.heads_, std::ranges::greater(), &HeadRecord::commits);
  return fragments;
}

BlockPtr LedgerFragments::Find(Slot slot, const std::optional<Hash>& hash) {
  const auto decode_if_matching = [&](std::string_view bytes) -> BlockPtr {
    const std::optional<BlockLocation> location = DecodeBlockLocation(bytes);
    std::string encoded;
    const rocksdb::Status read = location
                                     ? ReadFromBlockFile(env_.get(), path_, *location, &encoded)
                                     : rocksdb::Status::OK();
    const Result<BlockPtr> block = !read.ok() ? Status::Integrity(read.ToString())
                                   : location ? DecodeBlockOf(slot, encoded)
                                              : DecodeBlockRecord(bytes, slot);
    if (!block.ok() && location) {
      damaged_files_.emplace(BlockFilePath(path_, location->file), block.status().message());
    }
    return block.ok() && (!hash || block.value()->hash == *hash) ? block.value() : nullptr;
  };
  if (const auto logged = logged_blocks_.find(slot); logged != logged_blocks_.end()) {
    for (auto bytes = logged->second.rbegin(); bytes != logged->second.rend(); ++bytes) {
      if (BlockPtr block = decode_if_matching(*bytes)) {
        return block;
      }
    }
  }
  BlockPtr found;
  for (auto table = tables_.rbegin(); table != tables_.rend(); ++table) {
    if (slot < (*table)->first || slot > (*table)->last) {
      (*table)->Close();
      continue;
    }
    if (found != nullptr || !(*table)->Open()) {
      continue;
    }
    if (const auto bytes = (*table)->GetInReverseScan(slot)) {
      found = decode_if_matching(*bytes);
    }
    if (!(*table)->read_error.empty()) {
      damaged_files_.emplace((*table)->path, (*table)->read_error);
    }
  }
  return found;
}

}  // namespace cairn::storage
