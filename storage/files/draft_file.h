#pragma once
// Writes a large file so that its name never stands for a part of it: the bytes go to PATH.new, which is
// synced and renamed, and then the directory is synced. Only the owner may read the file.
//
// An error removes PATH.new. What a kill or a power loss leaves there is replaced by the next draft.

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/common/status.h"
#include "storage/files/files.h"

namespace cairn::storage {

class DraftFile {
 public:
  /// Other if PATH.new can't be made, or if another process writes it.
  static Result<std::unique_ptr<DraftFile>> Begin(const std::string& path);
  ~DraftFile();
  DraftFile(const DraftFile&) = delete;
  DraftFile& operator=(const DraftFile&) = delete;

  /// For a command: SIGINT, SIGTERM and SIGHUP remove the draft and end the process. One draft at a time
  /// may ask for that.
  void RemoveAtSignals();
  Status Append(std::string_view bytes);
  /// On success the file is durable under its name.
  Status Publish();

 private:
  DraftFile(std::string path, FileDescriptor file);

  std::string path_;
  std::string draft_;
  FileDescriptor file_;  // locked
  std::uint64_t size_ = 0;
  std::uint64_t on_its_way_ = 0;  // bytes that the kernel was told to write
  bool renamed_ = false;
};

}  // namespace cairn::storage
