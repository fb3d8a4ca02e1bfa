#include "core/replica/transfer/catch_up.h"

#include <algorithm>
#include <utility>

#include "base/common/limits.h"

namespace cairn::replica {
namespace {

/// Only the first this many batches are requested. An answer is one message, so this bounds memory.
constexpr std::size_t kMaxCatchUpBatches = 8;
/// With two batches in flight, the next one is in transit while this node learns the first.
constexpr std::size_t kMaxBatchesPerPeer = 2;
/// After learning blocks, the node pauses for this many times as long. The cluster's writes share
/// this machine and the sources' disks with catch-up.
constexpr Micros kCatchUpPauseFactor = 3;
/// The node pauses only while it learns at least this many times as fast as the chain grows.
constexpr Slot kMinSpeedRatio = 2;

Slot MaxDecidedSlot(const std::vector<CatchUp::Source>& sources) {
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

void CatchUp::DropDecided(Slot decided) {
  while (!batches_.empty() && batches_.begin()->second.last <= decided) {
    batches_.erase(batches_.begin());
  }
}

void CatchUp::SplitAfter(Slot last, Batch* batch) {
  if (last < batch->last) {
    batches_[last + 1].last = std::exchange(batch->last, last);
  }
}

bool CatchUp::IsPaused(Slot decided, Slot end, Micros now) const {
  const Slot growth = end - std::min(end, end_at_start_);
  const bool is_gaining = decided >= decided_at_start_ + (kMinSpeedRatio * growth);
  return is_gaining && end > decided + batch_blocks_ && (busy_since_ != 0 || now < paused_until_);
}

void CatchUp::Plan(Slot decided, const std::vector<Source>& sources) {
  const Slot end = MaxDecidedSlot(sources);
  // Restart the speed comparison periodically, because block sizes and the load change.
  if (batches_.empty() || decided >= decided_at_start_ + (kMaxCatchUpBatches * batch_blocks_)) {
    decided_at_start_ = decided;
    end_at_start_ = end;
  }
  if (const auto front = batches_.begin(); busy() && front->first <= decided &&
                                           front->second.peer == 0 &&
                                           front->second.blocks.empty()) {
    SplitAfter(decided, &front->second);  // The first blocks of the batch arrived another way.
    DropDecided(decided);
  }
  Slot next = batches_.empty() ? decided + 1 : batches_.rbegin()->second.last + 1;
  while (batches_.size() < kMaxCatchUpBatches && next <= end) {
    const Slot last = next + batch_blocks_ - 1;
    if (last > end && !batches_.empty()) {
      break;  // The chain is still growing, so wait for a whole batch.
    }
    batches_[next].last = std::min(end, last);
    next = last + 1;
  }
}

std::size_t CatchUp::CountInFlight(NodeId node) const {
  return static_cast<std::size_t>(std::ranges::count_if(
      batches_, [&](const auto& batch) { return batch.second.peer == node; }));
}

std::vector<NodeId> CatchUp::EligiblePeers(Slot first, const Batch& batch,
                                           const std::vector<Source>& sources) const {
  std::vector<NodeId> eligible;
  // Prefer a peer that has the whole batch, and a follower to the leader. A peer with only a part
  // will do: after a restart, a peer may know fewer blocks as decided than when the batch was
  // planned, so perhaps no peer has all of it.
  for (const Slot needed : {std::min(batch.last, first + blocks_per_message_ - 1), first}) {
    for (const bool is_leader : {false, true}) {
      for (const Source& source : sources) {
        if (source.decided >= needed && source.is_leader == is_leader &&
            !batch.failed_peers.contains(source.node)) {
          eligible.push_back(source.node);
        }
      }
      if (!eligible.empty()) {
        return eligible;
      }
    }
  }
  return eligible;
}

std::vector<CatchUp::FetchRequest> CatchUp::MakeRequests(Slot decided,
                                                         const std::vector<Source>& sources,
                                                         Micros now,
                                                         const ArrivalTracker& arrivals) {
  DropDecided(decided);
  Plan(decided, sources);
  std::vector<FetchRequest> requests;
  if (IsPaused(decided, MaxDecidedSlot(sources), now)) {
    return requests;
  }
  std::size_t position = 0;
  for (auto& [first, batch] : batches_) {
    if (batch.peer != 0 && now >= arrivals.TimeoutStart(batch.peer, batch.asked_at) + timeout_) {
      batch.failed_peers.insert(std::exchange(batch.peer, 0));
    }
    if (++position > kMaxCatchUpBatches || batch.peer != 0 || !batch.blocks.empty()) {
      continue;
    }
    const std::vector<NodeId> eligible = EligiblePeers(first, batch, sources);
    if (eligible.empty()) {
      batch.failed_peers.clear();  // Retry with all peers.
      continue;
    }
    const NodeId least_busy =
        *std::ranges::min_element(eligible, {}, [&](NodeId node) { return CountInFlight(node); });
    if (CountInFlight(least_busy) < kMaxBatchesPerPeer) {
      SplitAfter(first + blocks_per_message_ - 1, &batch);
      batch.peer = least_busy;
      batch.asked_at = now;
      requests.push_back({least_busy, {first, batch.last}});
    }
  }
  return requests;
}

bool CatchUp::IsArriving(const ArrivalTracker& arrivals, Micros now) const {
  return std::ranges::any_of(batches_, [&](const auto& batch) {
    return arrivals.IsArriving(batch.second.peer, batch.second.asked_at, timeout_, now);
  });
}

void CatchUp::OnIdle(Micros now) {
  if (busy_since_ != 0 && now > busy_since_) {
    // Cap the busy time at the timeout, because this node itself may have been delayed.
    paused_until_ =
        now + kCatchUpPauseFactor * std::min(now - std::exchange(busy_since_, 0), timeout_);
  }
}

bool CatchUp::OnBlocks(NodeId from, const std::vector<BlockPtr>& blocks, Micros now) {
  const auto found = blocks.empty() ? batches_.end() : batches_.find(blocks.front()->slot());
  if (found == batches_.end() || !found->second.blocks.empty()) {
    return false;
  }
  Batch& batch = found->second;
  SplitAfter(blocks.back()->slot(), &batch);  // The rest did not fit into the message.
  blocks_per_message_ = BlocksPerMessage(blocks);
  batch.peer = 0;
  batch.failed_peers = {from};
  batch.blocks = blocks;
  busy_since_ = busy_since_ == 0 ? now : busy_since_;
  return true;
}

std::vector<BlockPtr> CatchUp::TakeNext(Slot decided) {
  DropDecided(decided);
  if (batches_.empty() || batches_.begin()->first > decided + 1) {
    return {};
  }
  return std::exchange(batches_.begin()->second.blocks,
                       {});  // Requested again if they do not help.
}

}  // namespace cairn::replica
