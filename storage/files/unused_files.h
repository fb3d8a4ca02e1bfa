#pragma once
// Finds and deletes table and blob files that a compaction has replaced. RocksDB deletes them when
// the compaction or their last iterator ends. But if their last user is a point read or a metadata
// query, they stay until the next flush or compaction, which never comes on an idle node.

#include <atomic>
#include <set>
#include <string>

#include "rocksdb/db.h"

namespace cairn::storage {

using FileNames = std::set<std::string>;

/// Returns the table and blob files that the database currently uses.
[[nodiscard]] FileNames LiveFiles(rocksdb::DB* db);

/// Returns the table and blob files that are not live, including a running compaction's output.
[[nodiscard]] FileNames UnusedFiles(rocksdb::DB* db);

/// Removes from `names` the files that are deleted or live.
void RetainUnusedNames(rocksdb::DB* db, FileNames* names);

/// Makes RocksDB delete the currently unused files. Waits up to about 10 s for their readers, or
/// until `stop` is set. Fails if a file remains, unless a compaction is running and will delete it.
[[nodiscard]] rocksdb::Status DeleteUnusedFiles(rocksdb::DB* db, const std::atomic<bool>& stop);

}  // namespace cairn::storage
