#pragma once
// Encodes the rows and parts of a checkpoint file. A part is the unit that is hashed, read, sent
// and repaired. This encoding belongs to the chain's format (docs/internals/checkpoint-format.md).
//
//   part   rows in key order; it ends with the row that brings its keys, heads and values to 64 KiB
//   row    string key | string head | string value | u8 erased |
//          if erased: 32 SHA-256 of the value, whose bytes are zeros
//   hash   SHA-256 over each row's: string key | string head | u32 length of the value |
//          unless that length is 0, the value's SHA-256

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include "base/common/coding.h"
#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::checkpoint {

/// A part ends once its keys, heads and values reach this size.
inline constexpr std::size_t kFullPartBytes = 64 * 1024;
/// The longest key in a table is a client's key with a short prefix.
inline constexpr std::size_t kMaxRowKeyBytes = 8 * 1024;
/// Limits the sum of a row's key, head and value. The largest row holds a block.
inline constexpr std::size_t kMaxRowBytes = 4 * 1024 * 1024;
/// Limits an encoded part. The worst case is a full part of tiny rows that ends in the largest row.
inline constexpr std::size_t kMaxPartBytes = 8 * 1024 * 1024;

/// A view of a row; it does not own its bytes. contents.h defines what head and value hold.
struct Row {
  std::string_view key = {};  ///< Not empty.
  std::string_view head = {};
  std::string_view value = {};
  /// The SHA-256 of a value that was replaced by zeros. No cluster version erases values yet.
  std::optional<Hash> erased = {};

  [[nodiscard]] std::size_t bytes() const { return key.size() + head.size() + value.size(); }
  friend bool operator==(const Row&, const Row&) = default;
};

/// Returns true if the row is within the limits, and an erased value is one or more zero bytes.
[[nodiscard]] bool IsWellFormed(const Row& row);
void AppendRow(const Row& row, Writer* part);
/// Appends the row's contribution to the input of its part's hash.
void AppendHashInput(const Row& row, Writer* hash_input);
/// Reads what AppendRow wrote. Returns nullopt if the row is truncated or malformed.
[[nodiscard]] std::optional<Row> DecodeRow(Reader* part);

/// Returns the rows as views into `part`. Returns kIntegrity if there are none, or a row is
/// malformed, out of order or added to a full part. Only Index::VerifyPart checks the hash.
[[nodiscard]] Result<std::vector<Row>> ParsePart(std::string_view part);
[[nodiscard]] Hash ComputePartHash(const std::vector<Row>& rows);

}  // namespace cairn::checkpoint
