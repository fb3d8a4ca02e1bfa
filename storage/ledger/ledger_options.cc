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
  // After any damage to the log, the default mode opens silently without synced records.
  options.wal_recovery_mode = rocksdb::WALRecoveryMode::kTolerateCorruptedTailRecords;
  options.recycle_log_file_num = 0;
  options.wal_compression = rocksdb::kNoCompression;
  options.manual_wal_flush = false;
  // A node stops at two full memtables (Ledger::IsFlushBehind), well before RocksDB delays a commit.
  options.max_write_buffer_number = 5;
  // Blocks come in ascending order. So each block is written to the log, to its first table, and
  // once more when four tables are merged into level 1. Then it stays there.
  options.target_file_size_base = std::size_t{64} << 20;
  options.max_bytes_for_level_base = std::uint64_t{1} << 40;
  // With a compaction filter, the defaults rewrite all blocks every 30 days.
  options.periodic_compaction_seconds = 0;
  options.ttl = 0;
  return options;
}

}  // namespace cairn::storage
