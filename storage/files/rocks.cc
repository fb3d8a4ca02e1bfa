#include "storage/files/rocks.h"

#include <sys/resource.h>

#include <algorithm>
#include <cerrno>
#include <set>
#include <vector>

#include "rocksdb/cache.h"
#include "rocksdb/convenience.h"
#include "rocksdb/filter_policy.h"
#include "rocksdb/sst_file_reader.h"
#include "rocksdb/table.h"
#include "storage/files/background_work.h"
#include "storage/files/files.h"
#include "storage/files/pacing.h"

#if __has_include("rocksdb/advanced_cache.h")  // RocksDB 9 defines Cache there.
#include "rocksdb/advanced_cache.h"
#endif

namespace cairn::storage {
namespace {

rocksdb::CompressionType Lz4OrNone() {
  const std::vector<rocksdb::CompressionType> known = rocksdb::GetSupportedCompressions();
  return std::find(known.begin(), known.end(), rocksdb::kLZ4Compression) != known.end()
             ? rocksdb::kLZ4Compression
             : rocksdb::kNoCompression;
}

/// Returns one share of open tables and blob files. The ledger and the version index each take one
/// share, the state takes two, and two are left for connections. The code that opens the sockets
/// raises the soft limit to the hard one.
int OpenFilesOfOne() {
  constexpr std::uint64_t kMost = 128;
  constexpr std::uint64_t kForTheRest = 64;
  struct rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_max == RLIM_INFINITY) {
    return static_cast<int>(kMost);
  }
  const std::uint64_t left = limit.rlim_max > kForTheRest ? limit.rlim_max - kForTheRest : 0;
  return static_cast<int>(std::clamp<std::uint64_t>(left / 6, 1, kMost));
}

std::set<std::string> PathsOfLiveTables(rocksdb::DB* db) {
  std::vector<rocksdb::LiveFileMetaData> tables;
  db->GetLiveFilesMetaData(&tables);
  std::set<std::string> paths;
  for (const rocksdb::LiveFileMetaData& table : tables) {
    paths.insert(table.directory + "/" + table.relative_filename);
  }
  return paths;
}

rocksdb::Status CheckTable(const std::string& path, const rocksdb::Options& options,
                           TableCheck check) {
  rocksdb::SstFileReader reader(options);
  const rocksdb::Status opened = reader.Open(path);  // Reads the footer and the index.
  rocksdb::ReadOptions once;
  once.fill_cache = false;
  return opened.ok() && check == TableCheck::kAllBlocks ? reader.VerifyChecksum(once) : opened;
}

}  // namespace

rocksdb::Options BaseOptions(const RocksSizes& sizes) {
  rocksdb::Options options;
  options.env = PacedEnv();
  SetUpBackgroundWork(&options);
  // A compaction writes in small pieces, so that a sync does not wait long behind one.
  options.writable_file_max_buffer_size = std::size_t{128} << 10;
  options.paranoid_checks = true;
  // RocksDB must not resume by itself after an error: the data that it could not write is in
  // doubt. It still retries after a full disk.
  options.max_bgerror_resume_count = 0;
  options.write_buffer_size = sizes.write_buffer_bytes;
  options.max_write_buffer_number = 2;
  // No write waits for a compaction, which may be postponed until deletes and pruning have freed space
  // (compaction_space.h).
  options.level0_slowdown_writes_trigger = options.level0_stop_writes_trigger = 1 << 30;
  options.soft_pending_compaction_bytes_limit = options.hard_pending_compaction_bytes_limit = 0;
  options.max_open_files = OpenFilesOfOne();
  // RocksDB rounds that limit up for each shard of its cache, and has 64 shards by default.
  options.table_cache_numshardbits = 0;
  // Only a few KiB are written to the manifest in a day. The default reserves 4 MiB.
  options.manifest_preallocation_size = std::size_t{64} << 10;
  // Otherwise the manifest grows until the next start, or up to 1 GiB.
  options.max_manifest_file_size = std::size_t{8} << 20;
  // The default starts 16 threads at every start, however few files there are.
  options.max_file_opening_threads = 2;
  // Otherwise the last reader of a replaced file deletes it, and that may be the node's loop.
  options.avoid_unnecessary_blocking_io = true;
  options.compression = Lz4OrNone();
  options.info_log_level = rocksdb::WARN_LEVEL;
  options.max_log_file_size = std::size_t{1} << 20;
  options.keep_log_file_num = 2;
  options.stats_dump_period_sec = 0;
  options.stats_persist_period_sec = 0;
  // What decides the form of the files is not left to RocksDB's defaults, which change from version
  // to version: a directory moves between RocksDB 7.8 and 9 in both directions.
  options.level_compaction_dynamic_level_bytes = false;
  rocksdb::BlockBasedTableOptions table;
  table.format_version = 5;
  table.checksum = rocksdb::kXXH3;
  table.block_cache = rocksdb::NewLRUCache(sizes.block_cache_bytes);
  if (sizes.bloom_filter) {
    table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
  }
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return options;
}

void DropCachedBlocks(const rocksdb::DB& db) {
  const auto tables = db.GetOptions().table_factory;
  tables->GetOptions<rocksdb::BlockBasedTableOptions>()->block_cache->EraseUnRefEntries();
}

int LevelZeroTablesOf(rocksdb::DB* db) {
  std::string count;
  return db->GetProperty("rocksdb.num-files-at-level0", &count) ? std::stoi(count) : 0;
}

bool IsDamage(const rocksdb::Status& status, const IoErrors& refusals) {
  const bool surroundings = status.IsNoSpace() || status.IsMemoryLimit() || status.IsBusy() ||
                            status.IsTimedOut() || status.IsTryAgain() || status.IsAborted() ||
                            status.IsShutdownInProgress() || status.IsIncomplete();
  return !status.ok() && !surroundings && !refusals.any();
}

std::optional<TableFailure> CheckLiveTables(rocksdb::DB* db, rocksdb::Env* env, TableCheck check,
                                            const std::function<bool()>& proceed) {
  std::optional<TableFailure> failure;
  for (const std::string& path : PathsOfLiveTables(db)) {
    const auto refusals = std::make_shared<IoErrors>();
    const std::unique_ptr<rocksdb::Env> watched = NewMonitoredEnv(env, refusals);
    rocksdb::Options options = db->GetOptions();
    options.env = watched.get();
    const rocksdb::Status status = CheckTable(path, options, check);
    // A compaction may have deleted the table meanwhile.
    if (!status.ok() && PathsOfLiveTables(db).contains(path)) {
      failure = {.path = path, .status = status, .refusals = refusals};
      if (IsDamage(status, *refusals)) {
        break;
      }
    }
    if (!proceed()) {
      break;
    }
  }
  return failure;
}

Status OpenFailure(const std::string& path, const rocksdb::Status& status, const IoErrors& refusals,
                   const std::string& next) {
  const std::string what =
      "could not open " + path + ": RocksDB says \"" + status.ToString() + "\".";
  if (const auto refused = refusals.any()) {
    return Status::Other("could not open " + path + ", of which nothing was changed: " + *refused);
  }
  if (!IsDamage(status, refusals)) {
    return Status::Other(what + " Nothing was changed. " +
                         (status.IsNoSpace() ? std::string(AdviceFor(ENOSPC)) : "Start again."));
  }
  return Status::Integrity(next.empty() ? what : what + " " + next);
}

}  // namespace cairn::storage
