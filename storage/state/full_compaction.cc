#include "storage/state/full_compaction.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "base/common/limits.h"
#include "storage/files/compaction_space.h"
#include "storage/files/rocks.h"
#include "storage/state/state_files.h"

namespace cairn::storage {

std::uint64_t PeakCompactionBytes(const rocksdb::ColumnFamilyMetaData& files,
                                  std::size_t base_level) {
  // RocksDB compacts level 0 as a whole, and the other levels in chunks.
  constexpr std::uint64_t kChunkBytes = std::uint64_t{512} << 20;
  const std::uint64_t first = files.levels.at(0).size + files.levels.at(base_level).size;
  return std::min(files.size, std::max(first, kChunkBytes));
}

bool HasSpaceToCompact(rocksdb::DB* db, bool rewrite_blobs) {
  rocksdb::ColumnFamilyMetaData files;
  db->GetColumnFamilyMetaData(&files);
  std::uint64_t base_level = 0;
  db->GetIntProperty(rocksdb::DB::Properties::kBaseLevel, &base_level);
  const BlobUsage blobs = GetBlobUsage(db);
  return blobs.free >= kDiskFloorBytes + PeakCompactionBytes(files, base_level) +
                           (rewrite_blobs ? blobs.total - blobs.garbage : 0);
}

rocksdb::Status CompactAll(rocksdb::DB* db, bool rewrite_blobs, std::atomic<bool>* stop,
                           const std::string& from, const std::string& to) {
  rocksdb::CompactRangeOptions options;
  options.exclusive_manual_compaction = false;  // Reads slow down if level 0 must wait.
  options.canceled = stop;
  if (rewrite_blobs) {
    // The tables that an automatic compaction writes meanwhile still refer to the old files.
    options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForce;
    options.blob_garbage_collection_policy = rocksdb::BlobGarbageCollectionPolicy::kForce;
    options.blob_garbage_collection_age_cutoff = 1;
  } else {
    options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
    options.blob_garbage_collection_policy = rocksdb::BlobGarbageCollectionPolicy::kDisable;
  }
  const rocksdb::Slice first(from);
  const rocksdb::Slice last(to);
  return CompactWithCredit(db, options, &first, to.empty() ? nullptr : &last, kUnlimitedCredit);
}

void LimitLevelZero(rocksdb::DB* db) {
  if (LevelZeroTablesOf(db) < db->GetDBOptions().max_open_files / 2) {
    return;
  }
  rocksdb::ColumnFamilyMetaData files;
  db->GetColumnFamilyMetaData(&files);
  constexpr std::uint64_t kMaxBytes = std::uint64_t{64} << 20;  // Delays the next overlay.
  const std::uint64_t space = std::min(kMaxBytes, SpaceForCompactions(FreeSpaceAt(db)) / 2);
  std::uint64_t bytes = 0;
  std::vector<std::string> newest;
  for (const rocksdb::SstFileMetaData& table : files.levels.at(0).files) {
    if (table.being_compacted) {
      return;
    }
    if (bytes += table.size; bytes <= space) {
      newest.push_back(table.name);
    }
  }
  if (newest.size() > 1) {
    rocksdb::CompactionOptions options;
    options.compression = rocksdb::kDisableCompressionOption;  // Selects the configured type.
    // The next overlay retries after a failure. RocksDB reports I/O errors to its listeners.
    db->CompactFiles(options, newest, /*output_level=*/0).PermitUncheckedError();
  }
}

}  // namespace cairn::storage
