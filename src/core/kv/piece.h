#pragma once
// A chunk of a block's effects (changes.h): consecutive keys of one large delete, in ascending
// order. Each chunk has its own row, so that readers can process such a delete in short steps.
//
//   "e" slot (8, BE) number (4, BE)   for each key: varint length | key | varint created |
//                                     varint version

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/types.h"
#include "core/kv/record.h"
#include "core/kv/table.h"

namespace cairn::kv {

inline constexpr std::size_t kPieceKeys = 4096;

class Piece {
 public:
  struct Deleted {
    std::string_view key;  ///< Points into the chunk.
    Age age = {};          ///< Before the delete.
  };

  /// Loads a chunk of the applied block at `slot`. Requires: the chunk exists.
  Piece(const Table& table, Slot slot, std::size_t number);
  /// Decodes bytes that were built with Append.
  explicit Piece(std::string bytes);
  Piece(const Piece&) = delete;
  Piece& operator=(const Piece&) = delete;

  [[nodiscard]] static std::string RowKey(Slot slot, std::size_t number);
  static void Append(std::string_view key, const Age& age, std::string* bytes);

  [[nodiscard]] const std::vector<Deleted>& all() const { return all_; }
  /// Returns null if the chunk does not contain the key.
  [[nodiscard]] const Deleted* Find(std::string_view key) const;
  /// Returns the chunk's memory usage.
  [[nodiscard]] std::size_t bytes() const { return bytes_.size() + all_.size() * sizeof(Deleted); }

 private:
  std::string bytes_;
  std::vector<Deleted> all_;
};

}  // namespace cairn::kv
