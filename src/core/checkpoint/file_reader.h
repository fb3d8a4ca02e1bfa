#pragma once
// Reads a checkpoint file (index.h) by parts, by ranges of keys, or by key. It keeps the index in
// memory, and one part during a call. It never changes, so all threads may use it if they may use its
// functions. Integrity means damage, and names the part; errors of ReadAt come back as they are.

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

/// Returns so many bytes of a file from the offset on, or fewer if the file ends before.
using ReadAt = std::function<Result<std::string>(std::uint64_t offset, std::size_t length)>;

/// The index of a file of `size` bytes. Integrity if start, index or end are wrong, or do not fit the
/// size. It reads no part. The caller compares slot and digest with those that it expects.
[[nodiscard]] Result<IndexPtr> ReadIndex(std::uint64_t size, const ReadAt& read);

/// Head and value of a row.
struct FoundRow {
  std::string head = {};
  std::string value = {};
};

class FileReader {
 public:
  using Visit = std::function<bool(const Row& row)>;
  /// Learns of each part that is found damaged, on the thread that reads.
  using OnDamage = std::function<void(std::size_t part)>;

  FileReader(IndexPtr index, ReadAt read, OnDamage on_damage = {});
  /// For a file in memory.
  static Result<FileReader> Of(std::string file);

  [[nodiscard]] const IndexPtr& index() const { return index_; }

  /// The bytes of a part, checked by its hash. NotFound if the file has fewer parts.
  [[nodiscard]] Result<std::string> ReadPart(std::size_t part) const;
  /// Calls `visit` for every row with from <= key < to, in order, until it returns false. An empty `to`
  /// means: to the end. Each part is checked before its first row is visited.
  [[nodiscard]] Status Scan(std::string_view from, std::string_view to, const Visit& visit) const;
  /// NotFound if the checked part has no such row.
  [[nodiscard]] Result<FoundRow> Find(std::string_view key) const;

 private:
  /// Reads the part into `bytes`, and checks it.
  [[nodiscard]] Result<std::vector<Row>> Load(std::size_t part, std::string* bytes) const;

  IndexPtr index_;
  ReadAt read_;
  OnDamage on_damage_;
};

}  // namespace cairn::checkpoint
