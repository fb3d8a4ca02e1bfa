#pragma once
// A piece of the effects of a block (changes.h): some keys of one long delete, in ascending order.
//
// In the table:
//   "e" slot (8, BE) number (4, BE)   for each key: varint length | key | varint created | varint version

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/types.h"
#include "core/kv/record.h"
#include "core/kv/table.h"

namespace cairn::kv {

/// A piece has at most so many keys.
inline constexpr std::size_t kPieceKeys = 4096;

class Piece {
 public:
  struct Deleted {
    std::string_view key;  ///< It lies in the piece.
    Age age = {};          ///< What the key had before.
  };

  /// Requires: the effects of the applied block at `slot` have a piece with this number.
  Piece(const Table& table, Slot slot, std::size_t number);
  /// Reads bytes that Append has made.
  explicit Piece(std::string bytes);
  Piece(const Piece&) = delete;
  Piece& operator=(const Piece&) = delete;

  [[nodiscard]] static std::string RowKey(Slot slot, std::size_t number);
  static void Append(std::string_view key, const Age& age, std::string* bytes);

  [[nodiscard]] const std::vector<Deleted>& all() const { return all_; }
  /// Null if the piece does not have the key.
  [[nodiscard]] const Deleted* Find(std::string_view key) const;
  /// The memory that it takes.
  [[nodiscard]] std::size_t bytes() const { return bytes_.size() + all_.size() * sizeof(Deleted); }

 private:
  std::string bytes_;
  std::vector<Deleted> all_;
};

}  // namespace cairn::kv
