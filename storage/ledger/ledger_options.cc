#include "rocksdb/sst_partitioner.h"
#include "storage/files/rocks.h"
#include "storage/ledger/ledger_impl.h"

namespace cairn::storage {

rocksdb::Options LedgerOptions(const Ledger::Options& given, bool create) {
  rocksdb::Options options = BaseOptions({.write_buffer_bytes = given.write_buffer_bytes,
                                          .block_cache_bytes = std::size_t{8} << 20,
                                          .bloom_filter = false});
  if (given.env != nullptr) {
    options.env = given.env;
  }
  options.create_if_missing = create;
  // The default mode would silently drop synced records after any damage to the log.
  options.wal_recovery_mode = rocksdb::WALRecoveryMode::kTolerateCorruptedTailRecords;
  options.recycle_log_file_num = 0;
  options.wal_compression = rocksdb::kNoCompression;
  options.manual_wal_flush = false;
  // After unlogged writes, a close would flush and leave the log without a head (mixed_files.h).
  options.avoid_flush_during_shutdown = true;
  // A node adds no blocks at two full memtables (Ledger::IsFlushBehind), well before a write stall.
  options.max_write_buffer_number = 5;
  // Both column families are flushed together, so that the head does not keep old logs alive.
  options.atomic_flush = true;
  // A table with both blocks and the head's marker would overlap all later tables forever.
  options.sst_partitioner_factory = rocksdb::NewSstPartitionerFixedPrefixFactory(1);
  // Blocks come in ascending order, so they can stay in level 1.
  options.target_file_size_base = std::size_t{64} << 20;
  options.max_bytes_for_level_base = std::uint64_t{1} << 40;
  // With a compaction filter, the defaults rewrite all blocks every 30 days.
  options.periodic_compaction_seconds = 0;
  options.ttl = 0;
  return options;
}

rocksdb::ColumnFamilyDescriptor HeadFamily(rocksdb::ColumnFamilyOptions options) {
  // With the smallest commits, heads take about as much memory as blocks, so that both together
  // fill one write buffer. A smaller size would produce more and smaller block tables.
  options.write_buffer_size /= 2;
  options.sst_partitioner_factory = nullptr;
  options.compaction_filter_factory = nullptr;
  return {"head", options};
}

std::vector<rocksdb::ColumnFamilyDescriptor> LedgerFamilies(const rocksdb::Options& options,
                                                            const std::string& path) {
  std::vector<rocksdb::ColumnFamilyDescriptor> families = {
      {rocksdb::kDefaultColumnFamilyName, options}};
  std::vector<std::string> names;
  // If the manifest is unreadable, opening the database reports the error.
  if (rocksdb::DB::ListColumnFamilies(options, path, &names).ok() && names.size() > 1) {
    families.front().options.level0_file_num_compaction_trigger = 1;  // Trivial moves are free.
    families.push_back(HeadFamily(options));
  }
  return families;
}

}  // namespace cairn::storage
