#pragma once
// Keeps databases that can't be closed: RocksDB aborts when a database is closed after an I/O
// error, and its threads keep running.

#include <memory>

#include "rocksdb/db.h"

namespace cairn::storage {

/// Leaks `db` and `env`, which stay open and reachable until the process ends. Thread-safe.
void LeaveOpen(std::unique_ptr<rocksdb::DB> db, std::unique_ptr<rocksdb::Env> env);

}  // namespace cairn::storage
