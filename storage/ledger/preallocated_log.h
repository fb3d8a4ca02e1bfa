#pragma once
// Speeds up syncs of the write-ahead log by writing small records over pre-written zeros.
//
// Appending a record grows the file, so the sync must also commit the new size to the file system's
// journal, which is most of the cost of a small sync. Overwriting zeros changes neither the size
// nor the allocated blocks. So the first small record that passes the zeros writes more zeros after
// itself, which its sync makes durable. Large records are simply appended: they would gain little,
// and would be written twice.
//
// Beyond the zeros, disk space is reserved a few MiB at a time, not for the whole log at once.
//
// After a crash, zeros fill the file from the last record to its end; a clean close truncates them.
// RocksDB treats a record of type 0 and length 0 as the end of the log.

#include <memory>
#include <string>

#include "rocksdb/file_system.h"

namespace cairn::storage {

/// Preallocates every new file whose name ends in ".log", and passes other files to `inner`.
class PreallocatedLogs final : public rocksdb::FileSystemWrapper {
 public:
  explicit PreallocatedLogs(const std::shared_ptr<rocksdb::FileSystem>& inner)
      : FileSystemWrapper(inner) {}
  const char* Name() const override { return "PreallocatedLogs"; }

  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* result,
                                    rocksdb::IODebugContext* context) override;
};

}  // namespace cairn::storage
