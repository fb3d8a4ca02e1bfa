#pragma once
// Throttles background writes and deletions while the node commits. Otherwise a ledger sync would
// wait behind tens of megabytes of them. All databases of a process share one disk and one pace.
//
// The pace follows the rate of committed bytes, so that background work keeps up with any load.
// Infrequent commits throttle less, and an idle node does not throttle at all.
//
// This file wraps RocksDB's file system, because its rate limiter can't safely change its rate
// while large values are written, and its SstFileManager shrinks files that other processes read.

#include <cstddef>
#include <string>

#include "base/common/types.h"
#include "storage/files/files.h"

namespace rocksdb {
class Env;
}

namespace cairn::storage {

/// Records the commit of a block, which starts or extends the pacing. `now` is monotonic time.
void RecordCommittedBytes(std::size_t bytes, Micros now);
/// Returns the minimum time that writing one MiB to a file should take, or 0 if pacing is off.
[[nodiscard]] Micros TimePerMebibyte(Micros now);

/// Paces the writer of one file.
class Pacer {
 public:
  /// Call this after each write. Sleeps once per MiB if the writer is ahead of the pace.
  void OnWrite(std::size_t bytes);

 private:
  std::size_t bytes_ = 0;  // Written since the last pause.
  Micros pause_end_ = 0;
};

/// Frees the space of a deleted file in steps. Construct it before deleting the file; the
/// destructor truncates the file, unless it still has a name or is open elsewhere.
class GradualDeletion {
 public:
  explicit GradualDeletion(std::string path);
  ~GradualDeletion();
  GradualDeletion(const GradualDeletion&) = delete;
  GradualDeletion& operator=(const GradualDeletion&) = delete;

 private:
  std::string path_;
  FileDescriptor file_;
};

/// Returns the default Env with paced writes of table and blob files, and gradual deletions.
[[nodiscard]] rocksdb::Env* PacedEnv();

}  // namespace cairn::storage
