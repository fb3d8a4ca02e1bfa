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

inline constexpr std::size_t kMaxChunkKeys = 4096;

class EffectsChunk {
 public:
  struct DeletedKey {
    std::string_view key;  ///< Points into the chunk.
    KeyAge age = {};       ///< Before the delete.
  };

  /// Loads a chunk of the applied block at `slot`. Requires: the chunk exists.
  EffectsChunk(const Table& table, Slot slot, std::size_t number);
  /// Decodes bytes that were built with Append.
  explicit EffectsChunk(std::string bytes);
  EffectsChunk(const EffectsChunk&) = delete;
  EffectsChunk& operator=(const EffectsChunk&) = delete;

  [[nodiscard]] static std::string RowKey(Slot slot, std::size_t number);
  static void Append(std::string_view key, const KeyAge& age, std::string* bytes);

  [[nodiscard]] const std::vector<DeletedKey>& deleted_keys() const { return deleted_keys_; }
  /// Returns null if the chunk does not contain the key.
  [[nodiscard]] const DeletedKey* Find(std::string_view key) const;
  /// Returns the chunk's memory usage.
  [[nodiscard]] std::size_t bytes() const {
    return bytes_.size() + deleted_keys_.size() * sizeof(DeletedKey);
  }

 private:
  std::string bytes_;
  std::vector<DeletedKey> deleted_keys_;
};

}  // namespace cairn::kv
