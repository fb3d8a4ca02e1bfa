#pragma once
// Waits for RocksDB's background work. The process tests use Node.await_rocksdb in cluster.py.

#include <chrono>
#include <thread>

#include "rocksdb/env.h"

namespace cairn::storage {

/// Whether RocksDB's thread pools, which all databases of a process share, run and queue no job.
inline bool IsRocksDbIdle() {
  using rocksdb::Env;
  Env* const env = Env::Default();
  const auto pools = {Env::HIGH, Env::LOW, Env::BOTTOM};
  // Only a waiting thread can be reserved, and it then takes no job. So work can't move to a pool
  // that was already checked.
  bool idle = true;
  for (const Env::Priority pool : pools) {
    const int threads = env->GetBackgroundThreads(pool);
    idle = idle && env->ReserveThreads(threads, pool) == threads;
  }
  for (const Env::Priority pool : pools) {
    idle = idle && env->GetThreadPoolQueueLen(pool) == 0;
    env->ReleaseThreads(env->GetBackgroundThreads(pool), pool);
  }
  return idle;
}

/// Waits for all flushes and compactions of this process. Each job deletes its obsolete files and
/// queues the next job before it ends, so the files then stay as they are until the next write.
///
/// Call it, from one thread at a time, before a test lists, measures, copies or damages the files of
/// an open database. Wait for cairn's own threads first (State::Flush, Ledger::AwaitReclaim).
inline void AwaitRocksDb() {
  while (!IsRocksDbIdle()) {
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
}

}  // namespace cairn::storage
