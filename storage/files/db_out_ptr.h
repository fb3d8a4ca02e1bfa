#pragma once
// DbOutPtr(&db) is the last argument of rocksdb::DB::Open and OpenForReadOnly. RocksDB 7 takes the
// address of a raw pointer there, and RocksDB 11 the address of a unique_ptr.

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
