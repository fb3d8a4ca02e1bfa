#include "storage/files/left_open.h"

#include <deque>
#include <mutex>
#include <utility>

namespace cairn::storage {

void LeaveOpen(std::unique_ptr<rocksdb::DB> db, std::unique_ptr<rocksdb::Env> env) {
  static std::mutex mutex;
  static auto* const leaked = new std::deque<std::pair<rocksdb::DB*, rocksdb::Env*>>;
  const std::lock_guard lock(mutex);
  leaked->emplace_back(db.release(), env.release());
}

}  // namespace cairn::storage
