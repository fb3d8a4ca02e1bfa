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

rocksdb::Options TableOptions(rocksdb::Env* env) {
  rocksdb::Options options =
      BaseOptions({.write_buffer_bytes = 0, .block_cache_bytes = 0, .bloom_filter = false});
  options.env = env;
  return options;
}

rocksdb::ReadOptions ReadOnce() {
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  return options;
}

/// Calls back for each put of a batch, and ignores deletions.
class Puts final : public rocksdb::WriteBatch::Handler {
 public:
  using Visit = std::function<void(std::string_view key, std::string_view value)>;
  explicit Puts(Visit visit) : visit_(std::move(visit)) {}

  rocksdb::Status PutCF(std::uint32_t /*family*/, const rocksdb::Slice& key,
                        const rocksdb::Slice& value) override {
    visit_(key.ToStringView(), value.ToStringView());
    return rocksdb::Status::OK();
  }
  rocksdb::Status DeleteCF(std::uint32_t /*family*/, const rocksdb::Slice& /*key*/) override {
    return rocksdb::Status::OK();
  }
  void LogData(const rocksdb::Slice& /*blob*/) override {}

 private:
  Visit visit_;
};

Status NotRead(const std::string& path, const std::string& refused) {
  return Status::Other("could not read all of " + path +
                       ", of which nothing was changed: " + refused);
}

std::optional<TableFacts> FactsOf(const std::string& path, rocksdb::Env* env) {
  rocksdb::SstFileReader reader(TableOptions(env));
  if (!reader.Open(path).ok()) {
    return std::nullopt;
  }
  TableFacts facts;
  const std::unique_ptr<rocksdb::Iterator> at(reader.NewIterator(ReadOnce()));
  at->Seek(rocksdb::Slice(HeadKey().data(), HeadKey().size()));
  if (at->Valid() && at->key().ToStringView() == HeadKey()) {
    if (Result<HeadRecord> head = DecodeHead(at->value().ToStringView()); head.ok()) {
      facts.head = head.value();
    }
  }
  at->SeekToFirst();
  const std::optional<Slot> first =
      at->Valid() ? SlotOfKey(at->key().ToStringView()) : std::nullopt;
  at->SeekForPrev(BlockKey(std::numeric_limits<Slot>::max()));
  const std::optional<Slot> last = at->Valid() ? SlotOfKey(at->key().ToStringView()) : std::nullopt;
  if (first && last) {
    facts.first = *first;
    facts.last = *last;
  }
  return facts;
}

}  // namespace

/// A table file, which is open only while Find searches within its range of slots.
struct LedgerFragments::Table {
  std::string path;
  rocksdb::Env* env = nullptr;
  Slot first = 0;
  Slot last = std::numeric_limits<Slot>::max();
  std::unique_ptr<rocksdb::SstFileReader> reader;
  std::unique_ptr<rocksdb::Iterator> at;
  std::string problem;

  bool Open() {
    if (at != nullptr || !problem.empty()) {
      return at != nullptr;
    }
    reader = std::make_unique<rocksdb::SstFileReader>(TableOptions(env));
    if (const rocksdb::Status status = reader->Open(path); !status.ok()) {
      problem = status.ToString();
      Close();
      return false;
    }
    at.reset(reader->NewIterator(ReadOnce()));
    return true;
  }
  void Close() {
    at.reset();
    reader.reset();
  }
  void Note(const rocksdb::Status& status) {
    if (!status.ok() && problem_of_read.empty()) {
      problem_of_read = status.ToString();
    }
  }
  std::optional<std::string_view> Get(std::string_view key) {
    at->Seek(rocksdb::Slice(key.data(), key.size()));
    Note(at->status());
    return at->Valid() && at->key().ToStringView() == key
               ? std::optional(at->value().ToStringView())
               : std::nullopt;
  }
  /// Like Get, but first tries one step back from the current position, which avoids a seek.
  std::optional<std::string_view> Descend(Slot slot) {
    const std::string key = BlockKey(slot);
    if (at->Valid() && at->key().compare(key) > 0) {
      at->Prev();
    }
    return at->Valid() && at->key() == key ? std::optional(at->value().ToStringView()) : Get(key);
  }
  /// Sets `first` and `last`. A bound that damage hides stays as wide as possible.
  void FindRange() {
    at->SeekForPrev(BlockKey(std::numeric_limits<Slot>::max()));
    Note(at->status());
    if (at->Valid() && SlotOfKey(at->key().ToStringView())) {
      last = *SlotOfKey(at->key().ToStringView());
    } else if (at->status().ok()) {
      first = 1;
      last = 0;
      return;
    }
    at->SeekToFirst();
    Note(at->status());
    if (at->Valid() && SlotOfKey(at->key().ToStringView())) {
      first = *SlotOfKey(at->key().ToStringView());
    }
  }

  std::string problem_of_read;
};

Result<std::optional<TableFacts>> ReadTableFacts(const std::string& path, rocksdb::Env* env) {
  const auto refusals = std::make_shared<Refusals>();
  const std::unique_ptr<rocksdb::Env> watched = WatchedEnv(env, refusals);
  const std::optional<TableFacts> facts = FactsOf(path, watched.get());
  return refusals->first() ? Result<std::optional<TableFacts>>(NotRead(path, *refusals->first()))
                           : Result<std::optional<TableFacts>>(facts);
}

Status VerifyTables(const std::string& ledger) {
  const Result<std::vector<std::string>> tables = ListFiles(ledger, ".sst");
  CAIRN_RETURN_IF_ERROR(tables.status());
  const auto refusals = std::make_shared<Refusals>();
  const std::unique_ptr<rocksdb::Env> watched = WatchedEnv(nullptr, refusals);
  for (const std::string& name : tables.value()) {
    const std::string path = ledger + "/" + name;
    rocksdb::SstFileReader reader(TableOptions(watched.get()));
    const rocksdb::Status status =
        reader.Open(path).ok() ? reader.VerifyChecksum(ReadOnce()) : rocksdb::Status::OK();
    if (const auto refused = refusals->first()) {
      return NotRead(path, *refused);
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
    foreign_version_ = head.status();
  }
}

Status LedgerFragments::CheckKnown() const {
  return foreign_version_.ok()
             ? Status::Ok()
             : Status::Usage("the ledger " + path_ +
                             " is not usable: " + foreign_version_.message() +
                             ". Start the program that wrote it, or name another directory.");
}

void LedgerFragments::AddTable(const std::string& path) {
  auto table = std::make_unique<Table>();
  table->path = path;
  table->env = env_.get();
  if (!table->Open()) {
    damaged_.emplace(path, table->problem);
    head_hidden_ = true;
    return;
  }
  if (const auto head = table->Get(HeadKey())) {
    AddHead(*head);
  }
  head_hidden_ = head_hidden_ || !table->problem_of_read.empty();
  table->FindRange();
  table->Close();
  if (!table->problem_of_read.empty()) {
    damaged_.emplace(path, table->problem_of_read);
  }
  tables_.push_back(std::move(table));
}

Status LedgerFragments::Refused() const {
  const auto refused = refusals_->first();
  return refused ? NotRead(path_, *refused) : Status::Ok();
}

Status LedgerFragments::AddLog(const std::string& path) {
  Result<std::string> bytes = ReadSmallFile(path, kMaxLogBytes);
  CAIRN_RETURN_IF_ERROR(bytes.status());
  const LogScan scan = ScanLog(bytes.value());
  if (scan.damaged) {
    damaged_.emplace(path, "from byte " + std::to_string(scan.sound) + " on");
  }
  if (scan.damaged || !scan.records.empty()) {
    lost_the_last_ = scan.lost_the_last;  // The newest non-empty log decides.
    one_more_record_ = scan.one_more;
    logs_unused_ = false;
  }
  bool certain = false;
  Puts puts([&](std::string_view key, std::string_view value) {
    if (key == HeadKey()) {
      if (certain) {
        AddHead(value);
      }
    } else if (const auto slot = SlotOfKey(key)) {
      logged_[*slot].emplace_back(value);
    }
  });
  for (const LogScan::Record& record : scan.records) {
    certain = record.certain;
    if (const rocksdb::Status status = rocksdb::WriteBatch(record.bytes).Iterate(&puts);
        !status.ok()) {
      damaged_.emplace(path, status.ToString());
    }
  }
  return Status::Ok();
}

Result<LedgerFragments> LedgerFragments::Open(const std::string& ledger, rocksdb::Env* env) {
  LedgerFragments fragments;
  fragments.path_ = ledger;
  fragments.env_ = WatchedEnv(env, fragments.refusals_);
  const Result<std::vector<std::string>> tables = ListFiles(ledger, ".sst");
  const Result<std::vector<std::string>> logs = ListFiles(ledger, ".log");
  for (const auto& listed : {tables, logs}) {
    CAIRN_RETURN_IF_ERROR(listed.status());
  }
  for (const std::string& name : tables.value()) {
    fragments.AddTable(ledger + "/" + name);
  }
  fragments.logs_unused_ = !logs->empty();
  for (const std::string& name : logs.value()) {
    CAIRN_RETURN_IF_ERROR(fragments.AddLog(ledger + "/" + name));
  }
  CAIRN_RETURN_IF_ERROR(fragments.Refused());
  std::ranges::stable_sort(fragments.heads_, std::ranges::greater(), &HeadRecord::commits);
  return fragments;
}

BlockPtr LedgerFragments::Find(Slot slot, const std::optional<Hash>& hash) {
  const auto fits = [&](std::string_view bytes) -> BlockPtr {
    const std::optional<BlockLocation> location = LocationIn(bytes);
    std::string encoded;
    const rocksdb::Status read = location
                                     ? ReadFromBlockFile(env_.get(), path_, *location, &encoded)
                                     : rocksdb::Status::OK();
    const Result<BlockPtr> block = !read.ok() ? Status::Integrity(read.ToString())
                                   : location ? DecodeBlockOf(slot, encoded)
                                              : DecodeBlockRecord(bytes, slot);
    if (!block.ok() && location) {
      damaged_.emplace(BlockFilePath(path_, location->file), block.status().message());
    }
    return block.ok() && (!hash || block.value()->hash == *hash) ? block.value() : nullptr;
  };
  if (const auto logged = logged_.find(slot); logged != logged_.end()) {
    for (auto bytes = logged->second.rbegin(); bytes != logged->second.rend(); ++bytes) {
      if (BlockPtr block = fits(*bytes)) {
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
    if (const auto bytes = (*table)->Descend(slot)) {
      found = fits(*bytes);
    }
    if (!(*table)->problem_of_read.empty()) {
      damaged_.emplace((*table)->path, (*table)->problem_of_read);
    }
  }
  return found;
}

}  // namespace cairn::storage
