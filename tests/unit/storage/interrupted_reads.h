#pragma once
// A RocksDB environment that lets a test do something in the middle of a read from a table.

#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "rocksdb/env.h"
#include "rocksdb/file_system.h"

namespace cairn::storage {

class InterruptedReads {
 public:
  [[nodiscard]] rocksdb::Env* env() const { return env_.get(); }

  /// The calling thread's next read waits while `work` runs on another thread.
  static void DuringNextRead(std::function<void()> work) { Pending() = std::move(work); }
  [[nodiscard]] static bool HasRun() { return Pending() == nullptr; }

 private:
  static std::function<void()>& Pending() {
    thread_local std::function<void()> work;
    return work;
  }

  class File final : public rocksdb::FSRandomAccessFileOwnerWrapper {
   public:
    using FSRandomAccessFileOwnerWrapper::FSRandomAccessFileOwnerWrapper;
    rocksdb::IOStatus Read(std::uint64_t offset, std::size_t size,
                           const rocksdb::IOOptions& options, rocksdb::Slice* result, char* scratch,
                           rocksdb::IODebugContext* debug) const override {
      if (!HasRun()) {
        std::thread(std::exchange(Pending(), nullptr)).join();
      }
      return target()->Read(offset, size, options, result, scratch, debug);
    }
  };

  class Files final : public rocksdb::FileSystemWrapper {
   public:
    Files() : FileSystemWrapper(rocksdb::FileSystem::Default()) {}
    [[nodiscard]] const char* Name() const override { return "InterruptedReads"; }
    rocksdb::IOStatus NewRandomAccessFile(const std::string& path,
                                          const rocksdb::FileOptions& options,
                                          std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                          rocksdb::IODebugContext* debug) override {
      rocksdb::IOStatus status = target()->NewRandomAccessFile(path, options, file, debug);
      if (status.ok()) {
        *file = std::make_unique<File>(std::move(*file));
      }
      return status;
    }
  };

  std::unique_ptr<rocksdb::Env> env_ = rocksdb::NewCompositeEnv(std::make_shared<Files>());
};

}  // namespace cairn::storage
