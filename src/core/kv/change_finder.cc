#include "core/kv/change_finder.h"

#include <algorithm>

namespace cairn::kv {

bool IsInRange(const api::RangeCall& range, std::string_view key) {
  return key >= range.from && (range.to.empty() || key < range.to);
}

bool ChangeFinder::AddBlock(Slot slot, const Changes& changes, std::size_t max_changes) {
  max_changes_ = max_changes;
  const std::vector<Change>& inline_changes = changes.inline_changes();
  const std::vector<ChunkSpan>& chunks = changes.chunks();
  std::size_t number = 0;
  for (std::size_t i = 0; i <= inline_changes.size(); ++i) {
    for (; number < chunks.size() && chunks[number].change_index == i; ++number) {
      if (!AddChunk(slot, number, chunks[number])) {
        return false;
      }
    }
    if (i < inline_changes.size() &&
        !Add({slot, i, inline_changes[i], Advance(inline_changes[i].revision, 1)})) {
      return false;
    }
  }
  part_->revision = std::max(part_->revision, changes.revision());
  return true;
}

bool ChangeFinder::AddChunk(Slot slot, std::size_t number, const ChunkSpan& span) {
  std::uint32_t index = Advance(span.revision, span.key_count);
  if (IsSent(span.revision, index + span.key_count - 1) || !span.Overlaps(call_->from, call_->to)) {
    return true;
  }
  const EffectsChunk* const chunk = read_chunk_(slot, number);
  if (chunk == nullptr) {
    return EndBefore(span.revision, index);
  }
  return std::ranges::all_of(chunk->deleted_keys(), [&](const EffectsChunk::DeletedKey& deleted) {
    return Add({slot, span.change_index, span.MakeDelete(deleted.key), index++, &deleted});
  });
}

bool ChangeFinder::Add(const FoundChange& candidate) {
  const Change& change = candidate.change;
  if (IsSent(change.revision, candidate.index_in_revision) || !IsInRange(*call_, change.key) ||
      (*filter_ && !(*filter_)(change.key))) {
    return true;
  }
  if (found_.size() >= max_changes_ || bytes_ >= max_bytes_) {
    return EndBefore(change.revision, candidate.index_in_revision);
  }
  bytes_ += change.key.size() + change.value.size();
  found_.push_back(candidate);
  return true;
}

bool ChangeFinder::EndBefore(Revision revision, std::uint32_t index) {
  part_->revision = revision - 1;
  part_->change_offset = index;
  return false;
}

std::uint32_t ChangeFinder::Advance(Revision revision, std::uint32_t count) {
  const std::uint32_t first = std::exchange(revision_, revision) == revision ? next_index_ : 0;
  next_index_ = first + count;
  return first;
}

bool ChangeFinder::IsSent(Revision revision, std::uint32_t index) const {
  return revision <= call_->revision ||
         (revision == call_->revision + 1 && index < call_->change_offset);
}

}  // namespace cairn::kv
