#pragma once
// A file system whose free space a test sets.

#include <atomic>
#include <chrono>
#include <thread>

#include "base/common/limits.h"
#include "rocksdb/file_system.h"

namespace cairn::storage {

/// Reports a given free space, and can hold a compaction when it creates its output.
struct FillingDisk final : rocksdb::FileSystemWrapper {
  FillingDisk() : FileSystemWrapper(rocksdb::FileSystem::Default()) {}
  const char* Name() const override { return "FillingDisk"; }
  rocksdb::IOStatus GetFreeSpace(const std::string& /*path*/, const rocksdb::IOOptions& /*options*/,
                                 std::uint64_t* bytes,
                                 rocksdb::IODebugContext* /*context*/) override {
    *bytes = free_bytes;
    return rocksdb::IOStatus::OK();
  }
  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* result,
                                    rocksdb::IODebugContext* context) override {
    while (holds) {
      has_held = true;
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    return target()->NewWritableFile(path, options, result, context);
  }

  std::atomic<std::uint64_t> free_bytes = 10 * kDiskRoomBytes;
  std::atomic<bool> holds = false;
  std::atomic<bool> has_held = false;
};

}  // namespace cairn::storage
