#include "core/kv/change_finder.h"

#include <algorithm>

namespace cairn::kv {

bool IsIn(const api::RangeCall& range, std::string_view key) {
  return key >= range.from && (range.to.empty() || key < range.to);
}

bool ChangeFinder::AddBlock(Slot slot, const Changes& changes, std::size_t most) {
  most_ = most;
  const std::vector<Change>& all = changes.all();
  const std::vector<PieceSpan>& pieces = changes.pieces();
  std::size_t number = 0;
  for (std::size_t i = 0; i <= all.size(); ++i) {
    for (; number < pieces.size() && pieces[number].at == i; ++number) {
      if (!AddPiece(slot, number, pieces[number])) {
        return false;
      }
    }
    if (i < all.size() && !Add({slot, i, all[i], Pass(all[i].revision, 1)})) {
      return false;
    }
  }
  part_->revision = std::max(part_->revision, changes.revision());
  return true;
}

bool ChangeFinder::AddPiece(Slot slot, std::size_t number, const PieceSpan& span) {
  std::uint32_t place = Pass(span.revision, span.keys);
  if (IsSent(span.revision, place + span.keys - 1) || !span.Meets(call_->from, call_->to)) {
    return true;
  }
  const Piece* const piece = read_(slot, number);
  if (piece == nullptr) {
    return EndBefore(span.revision, place);
  }
  return std::ranges::all_of(piece->all(), [&](const Piece::Deleted& deleted) {
    return Add({slot, span.at, span.Of(deleted.key), place++, &deleted});
  });
}

bool ChangeFinder::Add(const FoundChange& one) {
  const Change& change = one.change;
  if (IsSent(change.revision, one.of_revision) || !IsIn(*call_, change.key) ||
      (*filter_ && !(*filter_)(change.key))) {
    return true;
  }
  if (found_.size() >= most_ || bytes_ >= most_bytes_) {
    return EndBefore(change.revision, one.of_revision);
  }
  bytes_ += change.key.size() + change.value.size();
  found_.push_back(one);
  return true;
}

bool ChangeFinder::EndBefore(Revision revision, std::uint32_t place) {
  part_->revision = revision - 1;
  part_->place = place;
  return false;
}

std::uint32_t ChangeFinder::Pass(Revision revision, std::uint32_t count) {
  const std::uint32_t first = std::exchange(revision_, revision) == revision ? passed_ : 0;
  passed_ = first + count;
  return first;
}

bool ChangeFinder::IsSent(Revision revision, std::uint32_t place) const {
  return revision <= call_->revision || (revision == call_->revision + 1 && place < call_->place);
}

}  // namespace cairn::kv
