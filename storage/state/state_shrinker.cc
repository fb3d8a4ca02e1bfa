#include "storage/state/state_shrinker.h"

#include <algorithm>

#include "common/limits.h"
#include "storage/state/state_impl.h"

namespace cairn::storage {
namespace {

/// RocksDB merges the levels in pieces, and deletes the inputs of each before it begins the next.
constexpr std::uint64_t kLargestMergeBytes = std::uint64_t{512} << 20;
/// So much garbage is not worth a merge.
constexpr std::uint64_t kHarmlessBytes = std::uint64_t{64} << 10;

std::uint64_t BytesOfTables(rocksdb::DB* db) {
  std::uint64_t bytes = 0;
  db->GetIntProperty(rocksdb::DB::Properties::kLiveSstFilesSize, &bytes);
  return bytes;
}

bool HasRoomToWrite(const LargeValueBytes& disk, std::uint64_t bytes) {
  return disk.free >= kDiskFloorBytes + bytes;
}

}  // namespace

StateShrinker::StateShrinker(State* state, std::uint64_t live_bytes)
    : state_(state), generation_(state->GenerationOfPresent()) {
  rocksdb::DB* const db = state->impl_->db.get();
  is_done_ = BytesOfTables(db) + LargeValuesIn(db).all <= live_bytes / 4 * 5 + kHarmlessBytes;
}

StateShrinker::~StateShrinker() {
  stop_ = true;
  if (thread_.joinable()) {
    thread_.join();
  }
}

bool StateShrinker::Poll() {
  if (!is_done_ && !thread_.joinable() && state_->WriteUpTo(generation_)) {
    thread_ = std::thread([this] { Run(); });
  }
  return is_done_;
}

void StateShrinker::Run() {
  rocksdb::DB* const db = state_->impl_->db.get();
  rocksdb::CompactRangeOptions options;
  options.exclusive_manual_compaction = false;  // Reads slow down if level 0 must wait.
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
  options.blob_garbage_collection_policy = rocksdb::BlobGarbageCollectionPolicy::kDisable;
  options.canceled = &stop_;
  const std::uint64_t tables = std::min(BytesOfTables(db), kLargestMergeBytes);
  if (HasRoomToWrite(LargeValuesIn(db), tables) &&
      db->CompactRange(options, nullptr, nullptr).ok()) {
    // Only a merge finds out what is garbage.
    const LargeValueBytes large = LargeValuesIn(db);
    if (4 * large.garbage > large.all &&
        HasRoomToWrite(large, tables + large.all - large.garbage)) {
      options.blob_garbage_collection_policy = rocksdb::BlobGarbageCollectionPolicy::kForce;
      options.blob_garbage_collection_age_cutoff = 1;
      db->CompactRange(options, nullptr, nullptr).PermitUncheckedError();
    }
  }
  is_done_ = true;
}

}  // namespace cairn::storage
