#pragma once
// Creates a checkpoint file, either from the node's own state or from parts that peers send. The
// file gets its final name only after it was synced and read back, so a crash leaves either the
// complete file or an unfinished one (checkpoint_folder.h).

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/status.h"
#include "core/checkpoint/contents.h"
#include "core/checkpoint/index.h"
#include "storage/checkpoints/checkpoint_file.h"
#include "storage/files/files.h"

namespace cairn::storage {

/// Not thread-safe. Returns kOther after a system error (files/files.h), or if the file would bring
/// the free disk space down to near kDiskFloorBytes (base/common/limits.h).
class CheckpointBuilder {
 public:
  /// Writes `directory`/checkpoints/`slot`.new, syncs it, reads it back and renames it. This is
  /// slow, so run it on its own thread. `on_progress` counts each byte twice. Returns kIntegrity if
  /// the slot already has a file with a readable index and a different digest; otherwise replaces
  /// that file. A failure leaves no unfinished file.
  static Result<std::shared_ptr<CheckpointFile>> Write(const std::string& directory,
                                                       const checkpoint::Source& source,
                                                       const CheckpointProgress& on_progress = {});

  /// Creates an empty `directory`/checkpoints/`slot`.parts. Syncs only if it creates the folder.
  static Result<std::unique_ptr<CheckpointBuilder>> Begin(const std::string& directory,
                                                          checkpoint::IndexPtr index);
  /// Deletes the file unless it was finished, which is slow for a large file.
  ~CheckpointBuilder();
  CheckpointBuilder(const CheckpointBuilder&) = delete;
  CheckpointBuilder& operator=(const CheckpointBuilder&) = delete;

  [[nodiscard]] const checkpoint::IndexPtr& index() const { return index_; }
  /// Writes a part; parts may come in any order and repeatedly. Neither syncs nor hashes, so call
  /// Index::CheckPart first. Returns kIntegrity if the part's number or length is wrong.
  Status PutPart(std::size_t part, std::string_view bytes);
  /// Returns the number of parts that are still to be written.
  [[nodiscard]] std::size_t missing_parts() const { return missing_parts_; }
  /// Writes the index, syncs the file, reads it back and renames it over any file of this slot.
  /// Slow. Returns kIntegrity if a part is missing or wrong. Requires: no earlier call succeeded.
  Result<std::shared_ptr<CheckpointFile>> Finish(const CheckpointProgress& on_progress = {});

 private:
  CheckpointBuilder(std::string directory, std::string path, FileDescriptor file);
  static Result<std::unique_ptr<CheckpointBuilder>> Create(const std::string& directory,
                                                           const std::string& path);
  Status WriteBytes(std::string_view bytes, std::uint64_t offset);
  Result<std::shared_ptr<CheckpointFile>> Publish(const CheckpointProgress& on_progress);

  std::string directory_;
  std::string path_;
  FileDescriptor file_;
  checkpoint::IndexPtr index_;
  std::vector<bool> has_part_;
  std::size_t missing_parts_ = 0;
  std::uint64_t dirty_bytes_ = 0;  // Bytes whose writeback has not been started.
};

}  // namespace cairn::storage
