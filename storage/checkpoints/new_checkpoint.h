#pragma once
// The two ways in which a checkpoint file comes into checkpoints/: a node writes it from its own state,
// or puts it together from the parts that peers send. Either way it gets its name only after it was
// synced and read back. So a crash leaves the whole file or an unfinished one (checkpoint_folder.h).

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

/// One thread at a time may use an object. Errors of the system are Other (files/files.h), and so is the
/// refusal to write a file that would take the disk down to its floor (base/common/limits.h).
class NewCheckpoint {
 public:
  /// Writes `directory`/checkpoints/`slot`.new, syncs it, reads it back and renames it. It takes long, so it
  /// belongs on a thread of its own. `goes_on` counts each byte twice. A file with that name is replaced
  /// only if it has the same digest or no readable index; otherwise the result is Integrity. A failure
  /// leaves no unfinished file.
  static Result<std::shared_ptr<CheckpointFile>> Write(const std::string& directory,
                                                       const checkpoint::Source& source,
                                                       const CheckpointProgress& goes_on = {});

  /// Begins an empty `directory`/checkpoints/`slot`.parts. It syncs only a folder that it makes.
  static Result<std::unique_ptr<NewCheckpoint>> Begin(const std::string& directory,
                                                      checkpoint::IndexPtr index);
  /// Deletes the file unless it was finished. That may take long if the file is large.
  ~NewCheckpoint();
  NewCheckpoint(const NewCheckpoint&) = delete;
  NewCheckpoint& operator=(const NewCheckpoint&) = delete;

  [[nodiscard]] const checkpoint::IndexPtr& index() const { return index_; }
  /// Writes a part, in any order, also a second time. It neither syncs nor hashes: the caller has checked
  /// the part (Index::Check). Integrity if number or length are wrong.
  Status Put(std::size_t part, std::string_view bytes);
  /// The number of parts that were not put yet.
  [[nodiscard]] std::size_t missing() const { return missing_; }
  /// Writes the index, syncs the file, reads it back and renames it; that replaces any file of this slot.
  /// It takes long. Integrity if a part is missing or wrong. Requires: no earlier call has succeeded.
  Result<std::shared_ptr<CheckpointFile>> Finish(const CheckpointProgress& goes_on = {});

 private:
  NewCheckpoint(std::string directory, std::string path, FileDescriptor file);
  static Result<std::unique_ptr<NewCheckpoint>> Create(const std::string& directory,
                                                       const std::string& path);
  Status Store(std::string_view bytes, std::uint64_t offset);
  Result<std::shared_ptr<CheckpointFile>> Publish(const CheckpointProgress& goes_on);

  std::string directory_;
  std::string path_;
  FileDescriptor file_;
  checkpoint::IndexPtr index_;
  std::vector<bool> present_;
  std::size_t missing_ = 0;
  std::uint64_t unsent_ = 0;  // bytes that the kernel was not yet told to write
};

}  // namespace cairn::storage
