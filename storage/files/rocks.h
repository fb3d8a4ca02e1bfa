#pragma once
// RocksDB settings and helpers that the ledger and the state share.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/common/status.h"
#include "rocksdb/db.h"
#include "rocksdb/options.h"
#include "rocksdb/slice.h"
#include "rocksdb/status.h"
#include "storage/files/io_errors.h"

namespace cairn::storage {

struct RocksSizes {
  std::size_t write_buffer_bytes = 0;
  std::size_t block_cache_bytes = 0;
  bool bloom_filter = false;  ///< For point reads of keys that may be absent.
};

[[nodiscard]] inline rocksdb::Slice ToSlice(std::string_view bytes) {
  return {bytes.data(), bytes.size()};
}

/// Options with modest memory, bounded files and logs, all of RocksDB's checks, and no automatic
/// retry after an error. The caller adds what is specific to its database.
[[nodiscard]] rocksdb::Options BaseOptions(const RocksSizes& sizes);

/// Drops the cached blocks that no reader holds, so that the next reads go to the files.
void DropCachedBlocks(const rocksdb::DB& db);

/// Returns the number of tables in level 0 of the default column family.
[[nodiscard]] int LevelZeroTablesOf(rocksdb::DB* db);

/// Whether the files are damaged: RocksDB read something wrong or missed a file, and the system
/// refused nothing (io_errors.h).
[[nodiscard]] bool IsDamage(const rocksdb::Status& status, const IoErrors& refusals);

enum class TableCheck { kIndex, kAllBlocks };

struct TableFailure {
  std::string path;
  rocksdb::Status status;
  std::shared_ptr<IoErrors> refusals;  ///< Of this table's check alone.
};

/// Opens each live table of `db` anew and compares checksums. Returns the first damaged table, or
/// else the last one that could not be read. Calls `proceed` after each table, and stops if it
/// returns false. `env` (null: the real one) must not be the watched one of `db`, where one refused
/// open would hide all later damage.
[[nodiscard]] std::optional<TableFailure> CheckLiveTables(rocksdb::DB* db, rocksdb::Env* env,
                                                          TableCheck check,
                                                          const std::function<bool()>& proceed);

/// The Status of a database that could not be opened or read: Integrity if it is damaged, otherwise
/// Other with advice. `next` says what to do about damage.
[[nodiscard]] Status OpenFailure(const std::string& path, const rocksdb::Status& status,
                                 const IoErrors& refusals, const std::string& next);

}  // namespace cairn::storage
