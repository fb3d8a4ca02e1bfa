#pragma once
// A complete checkpoint file (core/checkpoint/index.h) in checkpoints/, open for reads and repairs.
// It stays readable after it is unlinked. Thread-safe.

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"
#include "core/checkpoint/file_reader.h"

namespace cairn::storage {

/// A callback that long operations call periodically with the bytes processed since the last call.
/// It may block. If it returns false, the operation ends with kUnavailable.
using CheckpointProgress = std::function<bool(std::size_t bytes)>;

class CheckpointFile {
 public:
  /// Opens `directory`/checkpoints/`slot` and reads only its index. Returns kNotFound if the file
  /// is missing, kIntegrity if the index is damaged or its digest differs, and kOther after a
  /// system error (files/files.h). A zero `digest` matches any file.
  static Result<std::shared_ptr<CheckpointFile>> Open(const std::string& directory, Slot slot,
                                                      const Hash& digest);
  /// Durably writes a peer's index into a file that Open found missing or damaged, and keeps the
  /// existing parts. Call Verify afterwards to find the parts that must be fetched.
  static Result<std::shared_ptr<CheckpointFile>> RestoreIndex(const std::string& directory,
                                                              const checkpoint::IndexPtr& index);

  /// Returns a reader for core/checkpoint/contents.h. Copies of the reader keep the file open.
  [[nodiscard]] const checkpoint::FileReader& reader() const { return reader_; }
  [[nodiscard]] const checkpoint::IndexPtr& index() const { return reader_.index(); }
  [[nodiscard]] const std::string& path() const;

  /// Returns the parts that a read has found damaged and that are not yet replaced, ascending.
  [[nodiscard]] std::vector<std::size_t> damaged_parts() const;
  /// Reads the whole file from disk, and returns kIntegrity if it is damaged. If damaged_parts() is
  /// empty then, the damage is outside the parts, and RewriteIndex repairs it.
  [[nodiscard]] Status Verify(const CheckpointProgress& on_progress = {}) const;

  /// Durably overwrites a part. Returns kIntegrity and writes nothing if `bytes` is not that part.
  Status ReplacePart(std::size_t part, std::string_view bytes);
  /// Durably rewrites everything except the parts, from the index in memory.
  Status RewriteIndex();

 private:
  friend class CheckpointBuilder;
  struct Shared;
  CheckpointFile(const std::shared_ptr<Shared>& shared, checkpoint::IndexPtr index);
  static Result<std::shared_ptr<CheckpointFile>> OpenWithIndex(const std::string& path,
                                                               const checkpoint::IndexPtr& index);

  std::shared_ptr<Shared> shared_;
  checkpoint::FileReader reader_;
};

}  // namespace cairn::storage
