#include "storage/ledger/reclaimer.h"

#include <optional>
#include <string>
#include <utility>

#include "common/check.h"
#include "rocksdb/compaction_filter.h"
#include "rocksdb/convenience.h"
#include "storage/files/unused_files.h"
#include "storage/ledger/schema.h"

namespace cairn::storage {
namespace {

class PrunedBlockFilter final : public rocksdb::CompactionFilter {
 public:
  explicit PrunedBlockFilter(Slot base) : base_(base) {}
  const char* Name() const override { return "PrunedBlockFilter"; }

  bool Filter(int /*level*/, const rocksdb::Slice& key, const rocksdb::Slice& /*value*/,
              std::string* /*new_value*/, bool* /*changed*/) const override {
    const std::optional<Slot> slot = SlotOfKey(key.ToStringView());
    return slot && IsPruned(*slot, base_);
  }

 private:
  Slot base_;
};

class PrunedBlockFilters final : public rocksdb::CompactionFilterFactory {
 public:
  explicit PrunedBlockFilters(std::shared_ptr<const std::atomic<Slot>> base)
      : base_(std::move(base)) {}
  const char* Name() const override { return "PrunedBlockFilters"; }

  std::unique_ptr<rocksdb::CompactionFilter> CreateCompactionFilter(
      const rocksdb::CompactionFilter::Context& context) override {
    return context.is_manual_compaction ? std::make_unique<PrunedBlockFilter>(*base_) : nullptr;
  }

 private:
  std::shared_ptr<const std::atomic<Slot>> base_;
};

/// Whether a block from slot 1 up to below `base` is stored. Also true if that can't be read.
bool HasBlockBelow(rocksdb::DB* db, Slot base) {
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  const std::unique_ptr<rocksdb::Iterator> at(db->NewIterator(options));
  at->Seek(BlockKey(1));
  return !at->status().ok() ||
         (at->Valid() && SlotOfKey(at->key().ToStringView()).value_or(base) < base);
}

}  // namespace

std::shared_ptr<rocksdb::CompactionFilterFactory> Reclaimer::Filter(
    std::shared_ptr<const std::atomic<Slot>> base) {
  return std::make_shared<PrunedBlockFilters>(std::move(base));
}

Reclaimer::Reclaimer(rocksdb::DB* db, Report report) : db_(db), report_(std::move(report)) {}

void Reclaimer::Begin(Slot base) {
  CAIRN_CHECK(base > 0, "only a ledger with a base has pruned blocks");
  waiting_ = base;
  worker_.Post([this] { Work(); });
}

Status Reclaimer::Await() {
  worker_.Await();
  return result_;
}

void Reclaimer::Work() {
  const Slot base = waiting_.exchange(0);  // 0 if an earlier job has taken this round.
  if (base == 0 || stop_) {
    return;
  }
  rocksdb::Status status = DropTables(base);
  status = status.ok() ? Compact(base) : status;
  status = status.ok() ? DeleteUnusedFiles(db_, stop_) : status;
  result_ = stop_ ? Status::Ok() : report_(status);
}

rocksdb::Status Reclaimer::DropTables(Slot base) {
  const std::string first = BlockKey(1);
  const std::string end = BlockKey(base);
  const rocksdb::Slice from(first);
  const rocksdb::Slice to(end);
  return rocksdb::DeleteFilesInRange(db_, db_->DefaultColumnFamily(), &from, &to,
                                     /*include_end=*/false);
}

rocksdb::Status Reclaimer::Compact(Slot base) {
  const std::string first = BlockKey(1);
  const std::string last = BlockKey(base - 1);
  const rocksdb::Slice from(first);
  const rocksdb::Slice to(last);
  rocksdb::CompactRangeOptions options;
  options.exclusive_manual_compaction = false;  // Commits stall if level 0 must wait.
  options.canceled = &stop_;
  // The first pass skips the tables that an automatic compaction writes meanwhile, although that one
  // has no filter. The second pass takes them.
  for (const auto tables : {rocksdb::BottommostLevelCompaction::kForceOptimized,
                            rocksdb::BottommostLevelCompaction::kForce}) {
    if (!HasBlockBelow(db_, base)) {
      break;
    }
    options.bottommost_level_compaction = tables;
    if (rocksdb::Status status = db_->CompactRange(options, &from, &to); !status.ok()) {
      return status;
    }
  }
  return rocksdb::Status::OK();
}

}  // namespace cairn::storage
