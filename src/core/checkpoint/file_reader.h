#pragma once
// Reads a checkpoint file (index.h) by part, key range or key. The reader holds the index in
// memory, and one part during a call. It is immutable, so it is thread-safe if its callbacks are.
// It returns kIntegrity, naming the part, for damage, and passes on errors of ReadAt unchanged.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/common/status.h"
#include "core/checkpoint/index.h"
#include "core/checkpoint/part.h"

namespace cairn::checkpoint {

/// Reads `length` bytes of a file at `offset`, or fewer at the end of the file.
using ReadAt = std::function<Result<std::string>(std::uint64_t offset, std::size_t length)>;

/// Reads the index of a file of `size` bytes, but no part. Returns kIntegrity if the header, index
/// or footer is corrupt or does not match the size. The caller must check the slot and the digest.
[[nodiscard]] Result<IndexPtr> ReadIndex(std::uint64_t size, const ReadAt& read);

/// A copy of a row's head and value.
struct FoundRow {
  std::string head = {};
  std::string value = {};
};

class FileReader {
 public:
  using Visitor = std::function<bool(const Row& row)>;
  /// Called on the reading thread whenever a part is found damaged.
  using DamageCallback = std::function<void(std::size_t part)>;

  FileReader(IndexPtr index, ReadAt read, DamageCallback on_damage = {});
  /// Opens a file that is held in memory.
  static Result<FileReader> FromString(std::string file);

  [[nodiscard]] const IndexPtr& index() const { return index_; }

  /// Returns a part's bytes after verifying its hash, or kNotFound if there is no such part.
  [[nodiscard]] Result<std::string> ReadPart(std::size_t part) const;
  /// Calls `visit` in order for each row in [from, to), until it returns false. An empty `to` means
  /// no limit. Each part is verified before its first row is visited.
  [[nodiscard]] Status Scan(std::string_view from, std::string_view to, const Visitor& visit) const;
  /// Returns the row with `key` from a verified part, or kNotFound.
  [[nodiscard]] Result<FoundRow> Find(std::string_view key) const;

 private:
  /// Reads and verifies a part. The returned rows are views into `bytes`.
  [[nodiscard]] Result<std::vector<Row>> LoadPart(std::size_t part, std::string* bytes) const;

  IndexPtr index_;
  ReadAt read_;
  DamageCallback on_damage_;
};

}  // namespace cairn::checkpoint
