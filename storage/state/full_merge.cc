#include "storage/state/full_merge.h"

#include <algorithm>
#include <cstdint>

#include "common/limits.h"
#include "storage/state/state_files.h"

namespace cairn::storage {

bool HasRoomToMerge(rocksdb::DB* db, bool moves_large_values) {
  // RocksDB compacts the levels in chunks, and deletes the inputs of each before it begins the next.
  constexpr std::uint64_t kLargestMergeBytes = std::uint64_t{512} << 20;
  std::uint64_t tables = 0;
  db->GetIntProperty(rocksdb::DB::Properties::kLiveSstFilesSize, &tables);
  const LargeValueBytes large = LargeValuesIn(db);
  return large.free >= kDiskFloorBytes + std::min(tables, kLargestMergeBytes) +
                           (moves_large_values ? large.all - large.garbage : 0);
}

rocksdb::Status MergeAll(rocksdb::DB* db, bool moves_large_values, std::atomic<bool>* stop) {
  rocksdb::CompactRangeOptions options;
  options.exclusive_manual_compaction = false;  // Reads slow down if level 0 must wait.
  options.canceled = stop;
  if (moves_large_values) {
    // The tables that an automatic compaction writes meanwhile still refer to the old files.
    options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForce;
    options.blob_garbage_collection_policy = rocksdb::BlobGarbageCollectionPolicy::kForce;
    options.blob_garbage_collection_age_cutoff = 1;
  } else {
    options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
    options.blob_garbage_collection_policy = rocksdb::BlobGarbageCollectionPolicy::kDisable;
  }
  return db->CompactRange(options, nullptr, nullptr);
}

}  // namespace cairn::storage
