#pragma once
// Selects the changes for one part of a watch from consecutive blocks (history.h). It reads only
// the effects chunks that may contain a key of the watched range.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "api/range.h"
#include "core/kv/changes.h"
#include "core/kv/effects_chunk.h"

namespace cairn::kv {

/// Returns whether the changes of a key are wanted. A null filter accepts all keys.
using KeyFilter = std::function<bool(std::string_view key)>;

struct FoundChange {
  Slot slot = 0;
  std::size_t index = 0;  ///< In Changes::inline_changes(), or the change_index of its ChunkSpan.
  Change change = {};
  std::uint32_t index_in_revision = 0;
  const EffectsChunk::DeletedKey* chunk_entry = nullptr;  ///< Null unless the change is in a chunk.
};

class ChangeFinder {
 public:
  /// Returns a chunk that outlives the found changes, or null if the part's read limit is reached.
  using ReadChunk = std::function<const EffectsChunk*(Slot slot, std::size_t number)>;
  /// The part ends after `max_bytes` of keys and values, and its end position is stored in `part`.
  /// The pointers must outlive this object.
  ChangeFinder(const api::RangeCall* call, const KeyFilter* filter, std::size_t max_bytes,
               ReadChunk read_chunk, api::RangePart* part)
      : call_(call),
        filter_(filter),
        max_bytes_(max_bytes),
        read_chunk_(std::move(read_chunk)),
        part_(part) {}

  /// Adds the matching changes of the next block, up to `max_changes` for the whole part. Returns
  /// false if the part ends within this block.
  bool AddBlock(Slot slot, const Changes& changes, std::size_t max_changes);
  [[nodiscard]] std::vector<FoundChange> TakeChanges() { return std::move(found_); }

 private:
  /// These three return false if the part ends.
  bool AddChunk(Slot slot, std::size_t number, const ChunkSpan& span);
  bool Add(const FoundChange& candidate);
  bool EndBefore(Revision revision, std::uint32_t index);
  /// Advances over `count` changes of `revision`. Returns the first one's index in that revision.
  std::uint32_t Advance(Revision revision, std::uint32_t count);
  [[nodiscard]] bool IsSent(Revision revision, std::uint32_t index) const;

  const api::RangeCall* call_;
  const KeyFilter* filter_;
  std::size_t max_bytes_;
  ReadChunk read_chunk_;
  api::RangePart* part_;
  std::size_t max_changes_ = 0;
  std::vector<FoundChange> found_;
  std::size_t bytes_ = 0;
  Revision revision_ = 0;
  std::uint32_t next_index_ = 0;  // within revision_
};

[[nodiscard]] bool IsInRange(const api::RangeCall& range, std::string_view key);

}  // namespace cairn::kv
