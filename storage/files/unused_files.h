#pragma once
// The table and blob files that a compaction has replaced. RocksDB deletes them when the compaction ends, or
// when the last iterator over them does. If a point read or a query of the metadata uses them last, they stay
// until the next flush or compaction, which never comes on an idle node.

#include <atomic>
#include <set>
#include <string>

#include "rocksdb/db.h"

namespace cairn::storage {

using FileNames = std::set<std::string>;

/// The table and blob files that the database uses now.
[[nodiscard]] FileNames LiveFiles(rocksdb::DB* db);

/// The other table and blob files in its folder. They include the output of a running compaction.
[[nodiscard]] FileNames UnusedFiles(rocksdb::DB* db);

/// Removes from `names` the files that are deleted or live.
void KeepUnused(rocksdb::DB* db, FileNames* names);

/// Has RocksDB delete the files that are unused now. Waits for their readers until `stop` is set, or for
/// about 10 s. Fails if a file is left, unless a compaction runs, whose end deletes it.
[[nodiscard]] rocksdb::Status DeleteUnusedFiles(rocksdb::DB* db, const std::atomic<bool>& stop);

}  // namespace cairn::storage
