#pragma once
// Picks the changes of one part of a watch from consecutive blocks (history.h). It reads only those pieces
// of their effects that may have a key of the range.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "api/range.h"
#include "core/kv/changes.h"
#include "core/kv/piece.h"

namespace cairn::kv {

/// Returns whether the changes of a key are wanted. Null wants all keys.
using KeyFilter = std::function<bool(std::string_view key)>;

struct FoundChange {
  Slot slot = 0;
  std::size_t at = 0;  ///< In Changes::all(); if it lies in a piece, PieceSpan::at.
  Change change = {};
  std::uint32_t of_revision = 0;  ///< Its place among the changes of its revision.
  const Piece::Deleted* in_piece = nullptr;
};

class ChangeFinder {
 public:
  /// Returns a piece that outlives what is found; null if the part has read enough.
  using ReadPiece = std::function<const Piece*(Slot slot, std::size_t number)>;
  /// `bytes`: of keys and values, after which the part ends. Sets in `part` where it ends. The pointers
  /// must outlive this object.
  ChangeFinder(const api::RangeCall* call, const KeyFilter* filter, std::size_t bytes,
               ReadPiece read, api::RangePart* part)
      : call_(call), filter_(filter), most_bytes_(bytes), read_(std::move(read)), part_(part) {}

  /// Adds the changes of the next block, until the part has `most`. False if the part ends in the block.
  bool AddBlock(Slot slot, const Changes& changes, std::size_t most);
  [[nodiscard]] std::vector<FoundChange> Take() { return std::move(found_); }

 private:
  /// These return false if the part ends.
  bool AddPiece(Slot slot, std::size_t number, const PieceSpan& span);
  bool Add(const FoundChange& one);
  bool EndBefore(Revision revision, std::uint32_t place);
  /// Passes so many changes of the revision, and returns the place of the first one in it.
  std::uint32_t Pass(Revision revision, std::uint32_t count);
  [[nodiscard]] bool IsSent(Revision revision, std::uint32_t place) const;

  const api::RangeCall* call_;
  const KeyFilter* filter_;
  std::size_t most_bytes_;
  ReadPiece read_;
  api::RangePart* part_;
  std::size_t most_ = 0;
  std::vector<FoundChange> found_;
  std::size_t bytes_ = 0;
  Revision revision_ = 0;
  std::uint32_t passed_ = 0;  // changes of that revision
};

/// Whether the range has the key.
[[nodiscard]] bool IsIn(const api::RangeCall& range, std::string_view key);

}  // namespace cairn::kv
