#pragma once
// Hides a difference between RocksDB versions: the last argument of DB::Open and OpenForReadOnly is
// a DB** in RocksDB 7 and a unique_ptr<DB>* in RocksDB 11. Pass DbOutPtr(&db) to either.

#include <memory>

#include "rocksdb/db.h"
#include "rocksdb/version.h"

namespace cairn::storage {

#if ROCKSDB_MAJOR >= 10
inline std::unique_ptr<rocksdb::DB>* DbOutPtr(std::unique_ptr<rocksdb::DB>* db) { return db; }
#else
/// Sets `*db` at the end of the full expression, like std::out_ptr of C++23.
class DbOutPtr {
 public:
  explicit DbOutPtr(std::unique_ptr<rocksdb::DB>* db) : db_(db) {}
  ~DbOutPtr() { db_->reset(opened_); }
  DbOutPtr(const DbOutPtr&) = delete;
  DbOutPtr& operator=(const DbOutPtr&) = delete;

  operator rocksdb::DB**() { return &opened_; }  // NOLINT(google-explicit-constructor)

 private:
  std::unique_ptr<rocksdb::DB>* db_;
  rocksdb::DB* opened_ = nullptr;
};
#endif

}  // namespace cairn::storage
