#pragma once
// Writes a large file atomically, so that its path never refers to a partial file. The data goes to
// PATH.new, which is synced and renamed; then the directory is synced. The file has mode 0600.
//
// The destructor removes an unpublished PATH.new. The next writer replaces one left by a crash.

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/common/status.h"
#include "storage/files/files.h"

namespace cairn::storage {

class AtomicFileWriter {
 public:
  /// Creates and locks PATH.new. Returns kOther if that fails or another process is writing it.
  static Result<std::unique_ptr<AtomicFileWriter>> Create(const std::string& path) {
    return Create(path, path + ".new", 0600);
  }
  /// Uses `temp_path` instead of PATH.new, and `mode` regardless of the umask.
  static Result<std::unique_ptr<AtomicFileWriter>> Create(const std::string& path,
                                                          const std::string& temp_path,
                                                          mode_t mode);
  ~AtomicFileWriter();
  AtomicFileWriter(const AtomicFileWriter&) = delete;
  AtomicFileWriter& operator=(const AtomicFileWriter&) = delete;

  /// Makes SIGINT, SIGTERM and SIGHUP remove PATH.new before they end the process, unless they are
  /// already handled or ignored. Meant for commands; only one writer at a time may use it.
  void RemoveOnSignal();
  Status Append(std::string_view bytes);
  /// Syncs the file and renames it to PATH, unless `approve` then returns an error. On success the
  /// file is durable.
  Status Publish(const std::function<Status()>& approve = {});

 private:
  AtomicFileWriter(std::string path, std::string temp_path, FileDescriptor file);

  std::string path_;
  std::string temp_path_;
  FileDescriptor file_;  // Holds an exclusive flock.
  std::uint64_t size_ = 0;
  std::uint64_t writeback_offset_ = 0;  // Writeback has been started up to this offset.
  bool renamed_ = false;
};

}  // namespace cairn::storage
