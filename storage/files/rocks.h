#pragma once
// RocksDB settings and helpers that the ledger and the state share.

#include <string>
#include <string_view>

#include "common/status.h"
#include "rocksdb/db.h"
#include "rocksdb/options.h"
#include "rocksdb/slice.h"
#include "rocksdb/status.h"
#include "storage/files/refusals.h"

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

/// Whether the files are damaged: RocksDB read something wrong or missed a file, and the system
/// refused nothing (refusals.h).
[[nodiscard]] bool IsDamage(const rocksdb::Status& status, const Refusals& refusals);

/// The Status of a database that could not be opened or read: Integrity if it is damaged, otherwise
/// Other with advice. `next` says what to do about damage.
[[nodiscard]] Status OpenFailure(const std::string& path, const rocksdb::Status& status,
                                 const Refusals& refusals, const std::string& next);

}  // namespace cairn::storage
