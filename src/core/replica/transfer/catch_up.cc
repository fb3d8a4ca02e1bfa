#include "core/replica/transfer/catch_up.h"

#include <algorithm>
#include <utility>

#include "base/common/limits.h"

namespace cairn::replica {
namespace {

/// Only the first this many batches are requested. An answer is one message, so this bounds memory.
constexpr std::size_t kMaxPieces = 8;
/// With two batches in flight, the next one is in transit while this node learns the first.
constexpr std::size_t kMaxAPeer = 2;
/// After learning blocks, the node pauses for this many times as long. The cluster's writes share
/// this machine and the sources' disks with catch-up.
constexpr Micros kRest = 3;
/// The node pauses only while it learns at least this many times as fast as the chain grows.
constexpr Slot kMinSpeedRatio = 2;

Slot EndOf(const std::vector<CatchUp::Source>& sources) {
  Slot end = 0;
  for (const CatchUp::Source& source : sources) {
    end = std::max(end, source.decided);
  }
  return end;
}

/// Estimates how many blocks like these fit into a message, with a margin for larger ones.
std::size_t BlocksPerMessage(const std::vector<BlockPtr>& blocks) {
  std::size_t bytes = 1;
  for (const BlockPtr& block : blocks) {
    bytes += block->encoded.size();
  }
  return std::max<std::size_t>(blocks.size() * (kMaxCatchUpBytes / 8 * 7) / bytes, 1);
}

}  // namespace

void CatchUp::Forget(Slot decided) {
  while (!pieces_.empty() && pieces_.begin()->second.last <= decided) {
    pieces_.erase(pieces_.begin());
  }
}

void CatchUp::SplitAfter(Slot last, Piece* piece) {
  if (last < piece->last) {
    pieces_[last + 1].last = std::exchange(piece->last, last);
  }
}

bool CatchUp::IsResting(Slot decided, Slot end, Micros now) const {
  const Slot growth = end - std::min(end, end_at_start_);
  const bool is_gaining = decided >= decided_at_start_ + (kMinSpeedRatio * growth);
  return is_gaining && end > decided + piece_blocks_ && (busy_since_ != 0 || now < rest_until_);
}

void CatchUp::Plan(Slot decided, const std::vector<Source>& sources) {
  const Slot end = EndOf(sources);
  // Restart the speed comparison periodically, because block sizes and the load change.
  if (pieces_.empty() || decided >= decided_at_start_ + (kMaxPieces * piece_blocks_)) {
    decided_at_start_ = decided;
    end_at_start_ = end;
  }
  if (const auto front = pieces_.begin(); busy() && front->first <= decided &&
                                          front->second.asked == 0 &&
                                          front->second.blocks.empty()) {
    SplitAfter(decided, &front->second);  // The first blocks of the batch arrived another way.
    Forget(decided);
  }
  Slot next = pieces_.empty() ? decided + 1 : pieces_.rbegin()->second.last + 1;
  while (pieces_.size() < kMaxPieces && next <= end) {
    const Slot last = next + piece_blocks_ - 1;
    if (last > end && !pieces_.empty()) {
      break;  // The chain is still growing, so wait for a whole batch.
    }
    pieces_[next].last = std::min(end, last);
    next = last + 1;
  }
}

std::size_t CatchUp::AskedOf(NodeId node) const {
  return static_cast<std::size_t>(std::ranges::count_if(
      pieces_, [&](const auto& piece) { return piece.second.asked == node; }));
}

std::vector<NodeId> CatchUp::Able(Slot first, const Piece& piece,
                                  const std::vector<Source>& sources) const {
  std::vector<NodeId> able;
  // Prefer a peer that has the whole batch, and a follower to the leader. A peer with only a part
  // will do: after a restart, a peer may know fewer blocks as decided than when the batch was
  // planned, so perhaps no peer has all of it.
  for (const Slot needed : {std::min(piece.last, first + blocks_per_message_ - 1), first}) {
    for (const bool leads : {false, true}) {
      for (const Source& source : sources) {
        if (source.decided >= needed && source.leads == leads &&
            !piece.not_from.contains(source.node)) {
          able.push_back(source.node);
        }
      }
      if (!able.empty()) {
        return able;
      }
    }
  }
  return able;
}

std::vector<CatchUp::Question> CatchUp::Ask(Slot decided, const std::vector<Source>& sources,
                                            Micros now, const Arrivals& arrivals) {
  Forget(decided);
  Plan(decided, sources);
  std::vector<Question> questions;
  if (IsResting(decided, EndOf(sources), now)) {
    return questions;
  }
  std::size_t position = 0;
  for (auto& [first, piece] : pieces_) {
    if (piece.asked != 0 && now >= arrivals.Since(piece.asked, piece.asked_at) + patience_) {
      piece.not_from.insert(std::exchange(piece.asked, 0));
    }
    if (++position > kMaxPieces || piece.asked != 0 || !piece.blocks.empty()) {
      continue;
    }
    const std::vector<NodeId> able = Able(first, piece, sources);
    if (able.empty()) {
      piece.not_from.clear();  // Retry with all peers.
      continue;
    }
    const NodeId idlest =
        *std::ranges::min_element(able, {}, [&](NodeId node) { return AskedOf(node); });
    if (AskedOf(idlest) < kMaxAPeer) {
      SplitAfter(first + blocks_per_message_ - 1, &piece);
      piece.asked = idlest;
      piece.asked_at = now;
      questions.push_back({idlest, {first, piece.last}});
    }
  }
  return questions;
}

bool CatchUp::IsArriving(const Arrivals& arrivals, Micros now) const {
  return std::ranges::any_of(pieces_, [&](const auto& piece) {
    return arrivals.IsArriving(piece.second.asked, piece.second.asked_at, patience_, now);
  });
}

void CatchUp::OnIdle(Micros now) {
  if (busy_since_ != 0 && now > busy_since_) {
    // Cap the busy time at the timeout, because this node itself may have been delayed.
    rest_until_ = now + kRest * std::min(now - std::exchange(busy_since_, 0), patience_);
  }
}

bool CatchUp::Take(NodeId from, const std::vector<BlockPtr>& blocks, Micros now) {
  const auto found = blocks.empty() ? pieces_.end() : pieces_.find(blocks.front()->slot());
  if (found == pieces_.end() || !found->second.blocks.empty()) {
    return false;
  }
  Piece& piece = found->second;
  SplitAfter(blocks.back()->slot(), &piece);  // The rest did not fit into the message.
  blocks_per_message_ = BlocksPerMessage(blocks);
  piece.asked = 0;
  piece.not_from = {from};
  piece.blocks = blocks;
  busy_since_ = busy_since_ == 0 ? now : busy_since_;
  return true;
}

std::vector<BlockPtr> CatchUp::Next(Slot decided) {
  Forget(decided);
  if (pieces_.empty() || pieces_.begin()->first > decided + 1) {
    return {};
  }
  return std::exchange(pieces_.begin()->second.blocks, {});  // Requested again if they do not help.
}

}  // namespace cairn::replica
