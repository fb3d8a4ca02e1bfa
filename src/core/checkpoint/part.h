#pragma once
// The rows of a checkpoint file, and its parts. A part is the unit that is hashed, read, sent and
// repaired. These bytes belong to the chain's format (docs/internals/checkpoint-format.md).
//
//   part   rows in key order; it ends with the row that brings its keys, heads and values to 64 KiB
//   row    string key | string head | string value | u8 erased | if erased: 32 SHA-256 of the value,
//          whose bytes are zeros
//   hash   SHA-256 over each row's: string key | string head | u32 length of the value | unless that
//          is 0, its SHA-256

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include "base/common/coding.h"
#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::checkpoint {

/// Bytes of keys, heads and values at which a part ends.
inline constexpr std::size_t kFullPartBytes = 64 * 1024;
/// Bytes of a row's key. The longest key of a table is a key of the store behind a short prefix.
inline constexpr std::size_t kMaxRowKeyBytes = 8 * 1024;
/// Bytes of a row's key, head and value. The largest row holds a block.
inline constexpr std::size_t kMaxRowBytes = 4 * 1024 * 1024;
/// Bytes of an encoded part: the largest row behind the most rows that a part can have.
inline constexpr std::size_t kMaxPartBytes = 8 * 1024 * 1024;

/// A row whose bytes lie elsewhere. contents.h says what it means.
struct Row {
  std::string_view key = {};  ///< Not empty.
  std::string_view head = {};
  std::string_view value = {};
  /// The SHA-256 of a value that was replaced by zeros. No cluster version erases values yet.
  std::optional<Hash> erased = {};

  [[nodiscard]] std::size_t bytes() const { return key.size() + head.size() + value.size(); }
  friend bool operator==(const Row&, const Row&) = default;
};

/// Whether a file may have this row: it keeps the limits, and an erased value has zeros, one at least.
[[nodiscard]] bool IsWellFormed(const Row& row);
/// Appends the row as a part has it.
void AppendRow(const Row& row, Writer* part);
/// Appends what the hash of a part covers of the row.
void AppendHashed(const Row& row, Writer* hashed);
/// Reads what AppendRow wrote. Nothing if the row is cut off or not well-formed.
[[nodiscard]] std::optional<Row> TakeRow(Reader* part);

/// The rows, as views into `part`. Integrity unless there is one at least, all are well-formed and
/// ascend, and none follows the row that fills the part. It compares no hash: Index::Open does.
[[nodiscard]] Result<std::vector<Row>> ParsePart(std::string_view part);
[[nodiscard]] Hash HashOfPart(const std::vector<Row>& rows);

}  // namespace cairn::checkpoint
