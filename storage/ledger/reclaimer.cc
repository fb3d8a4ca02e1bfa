#include "storage/ledger/reclaimer.h"

#include <chrono>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "base/common/check.h"
#include "rocksdb/compaction_filter.h"
#include "rocksdb/convenience.h"
#include "storage/files/compaction_space.h"
#include "storage/files/unused_files.h"
#include "storage/ledger/schema.h"

namespace cairn::storage {
namespace {

constexpr int kMaxReclaimAttempts = 5;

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

/// Returns true if a block is stored in the slots [1, base), or if the read fails.
bool HasBlockBelow(rocksdb::DB* db, Slot base) {
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  const std::unique_ptr<rocksdb::Iterator> iter(db->NewIterator(options));
  iter->Seek(BlockKey(1));
  return !iter->status().ok() ||
         (iter->Valid() && SlotOfKey(iter->key().ToStringView()).value_or(base) < base);
}

}  // namespace

std::shared_ptr<rocksdb::CompactionFilterFactory> Reclaimer::NewFilterFactory(
    std::shared_ptr<const std::atomic<Slot>> base) {
  return std::make_shared<PrunedBlockFilters>(std::move(base));
}

Reclaimer::Reclaimer(rocksdb::DB* db, ResultHandler result_handler)
    : db_(db), result_handler_(std::move(result_handler)) {}

void Reclaimer::Schedule(Slot base) {
  CAIRN_CHECK(base > 0, "only a ledger with a base has pruned blocks");
  pending_base_ = base;
  worker_.Post([this] { RunRound(); });
}

Status Reclaimer::Await() {
  worker_.WaitIdle();
  return result_;
}

void Reclaimer::RunRound() {
  const Slot base = pending_base_.exchange(0);  // 0 if an earlier job ran this round.
  if (base == 0 || stop_) {
    return;
  }
  rocksdb::Status status = DropTables(base);
  status = status.ok() ? Compact(base) : status;
  status = status.ok() ? DeleteUnusedFiles(db_, stop_) : status;
  result_ = stop_ ? Status::Ok() : result_handler_(status);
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
  options.exclusive_manual_compaction = false;
  options.canceled = &stop_;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
  // Retry, because an automatic compaction may hold the free space, or may copy pruned blocks to
  // tables that the manual compaction skips.
  rocksdb::Status status;
  for (int attempt = 0; attempt < kMaxReclaimAttempts && HasBlockBelow(db_, base); ++attempt) {
    const std::string end = BlockKey(base);
    const rocksdb::Range pruned(from, end);
    std::uint64_t garbage = 0;
    db_->GetApproximateSizes(&pruned, 1, &garbage).PermitUncheckedError();
    status = CompactWithCredit(db_, options, &from, &to, garbage);
    options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForce;
    if (status.IsCompactionTooLarge()) {
      status = rocksdb::Status::NoSpace("the kept blocks in their tables must be copied");
      std::this_thread::sleep_for(std::chrono::seconds(1));
    } else if (!status.ok()) {
      break;
    }
  }
  return status;
}

}  // namespace cairn::storage
