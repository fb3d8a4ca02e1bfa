#pragma once
// Paces background writes and deletions while the node commits. Otherwise a sync of the ledger waits behind
// tens of megabytes of them. All databases of a process share one disk, and so one pace.
//
// The pace follows the inflow, which is the rate of committed bytes, so that background work keeps up with
// any load. Rare commits slow it less, and without commits nothing is paced.
//
// RocksDB's rate limiter can't change its rate safely while large values are written, and its SstFileManager
// also shrinks files that another process reads. So this file wraps RocksDB's file system instead.

#include <cstddef>
#include <string>

#include "base/common/types.h"
#include "storage/files/files.h"

namespace rocksdb {
class Env;
}

namespace cairn::storage {

/// Reports a commit of that size, and so starts or continues the pacing. `now` is monotonic.
void NoteInflow(std::size_t bytes, Micros now);
/// Returns the least time in which one file should grow by a MiB, or 0 if nothing is paced.
[[nodiscard]] Micros TimePerMebibyte(Micros now);

/// Paces the writer of one file.
class Pacer {
 public:
  /// Call it after each write. It sleeps once for each MiB, if the writer is ahead of the pace.
  void Wrote(std::size_t bytes);

 private:
  std::size_t bytes_ = 0;  // since the last pause
  Micros since_ = 0;
};

/// Frees the space of a file in steps. Create it before the file is deleted; the destructor does the work.
/// It leaves the file whole if that still has a name, or is open anywhere else.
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

/// Returns the real environment, with paced writes of tables and blob files, and gradual deletions.
[[nodiscard]] rocksdb::Env* PacedEnv();

}  // namespace cairn::storage
