#pragma once
// A whole checkpoint file (core/checkpoint/index.h) in checkpoints/, open for reading and for repairs. All
// threads may use it at once. It stays readable when its name is deleted.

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

/// Long work calls it now and then with the bytes since the last call. It may wait. If it returns false,
/// the work ends with Unavailable.
using CheckpointProgress = std::function<bool(std::size_t bytes)>;

class CheckpointFile {
 public:
  /// Opens `directory`/checkpoints/`slot` and reads its index, but no part. It writes nothing. NotFound if
  /// there is no such file. Integrity if the index is damaged or has another digest; a zero digest fits
  /// any file. Other if the system refuses (files/files.h).
  static Result<std::shared_ptr<CheckpointFile>> Open(const std::string& directory, Slot slot,
                                                      const Hash& digest);
  /// For a file that Open finds missing or damaged: writes the index that a peer sent, durably, and keeps
  /// what lies where the parts belong. Verify then tells which parts must be fetched.
  static Result<std::shared_ptr<CheckpointFile>> Mend(const std::string& directory,
                                                      const checkpoint::IndexPtr& index);

  /// Its copies keep the file open. core/checkpoint/contents.h has the functions that read through it.
  [[nodiscard]] const checkpoint::FileReader& reader() const { return reader_; }
  [[nodiscard]] const checkpoint::IndexPtr& index() const { return reader_.index(); }
  [[nodiscard]] const std::string& path() const;

  /// The parts that any read has found damaged and that were not replaced since, ascending.
  [[nodiscard]] std::vector<std::size_t> damaged() const;
  /// Reads the whole file from the disk. Integrity if anything is wrong: damaged() then has all such parts.
  /// If it has none, the damage lies around the parts, and RewriteIndex repairs it.
  [[nodiscard]] Status Verify(const CheckpointProgress& goes_on = {}) const;

  /// Writes a part in its place, durably. Integrity, and nothing is written, unless the bytes are that part.
  Status ReplacePart(std::size_t part, std::string_view bytes);
  /// Writes all but the parts anew from memory, durably.
  Status RewriteIndex();

 private:
  friend class NewCheckpoint;
  struct Shared;
  CheckpointFile(const std::shared_ptr<Shared>& shared, checkpoint::IndexPtr index);
  /// Opens a file whose index is known.
  static Result<std::shared_ptr<CheckpointFile>> Attach(const std::string& path,
                                                        const checkpoint::IndexPtr& index);

  std::shared_ptr<Shared> shared_;
  checkpoint::FileReader reader_;
};

}  // namespace cairn::storage
