#pragma once
// Fetches the decided blocks that this node has missed. It requests batches of blocks from several
// peers at once, and returns them in order. It skips a peer that times out, and asks the leader,
// which has other work, only if no other peer has the blocks. It pauses between batches to leave
// capacity for the cluster's writes, unless the chain would then outgrow it.

#include <map>
#include <set>
#include <vector>

#include "base/common/check.h"
#include "core/paxos/message.h"
#include "core/replica/transfer/arrival_tracker.h"

namespace cairn::replica {

class CatchUp {
 public:
  /// `batch_blocks` is the maximum size of a batch, at least 1. `timeout` applies to each request.
  CatchUp(std::size_t batch_blocks, Micros timeout)
      : batch_blocks_(batch_blocks), timeout_(timeout) {
    CAIRN_CHECK(batch_blocks > 0, "a batch has blocks");
  }

  void SetTimeout(Micros timeout) { timeout_ = timeout; }

  /// A connected peer, and the last slot that it knows as decided.
  struct Source {
    NodeId node = 0;
    Slot decided = 0;
    bool is_leader = false;
  };
  struct FetchRequest {
    NodeId to = 0;
    paxos::Fetch fetch;
  };
  /// Returns the requests to send now. This node's log is decided up to `decided`.
  std::vector<FetchRequest> MakeRequests(Slot decided, const std::vector<Source>& sources,
                                         Micros now, const ArrivalTracker& arrivals = {});
  /// Returns whether a slow message is arriving from a peer with a request in flight.
  [[nodiscard]] bool IsArriving(const ArrivalTracker& arrivals, Micros now) const;
  /// Stores blocks from a peer for TakeNext. Returns false if they were not requested.
  bool OnBlocks(NodeId from, const std::vector<BlockPtr>& blocks, Micros now);
  /// Returns the blocks that follow `decided`, if they have arrived. Call until it returns none.
  std::vector<BlockPtr> TakeNext(Slot decided);

  /// Starts a pause if blocks of earlier turns have been learned. Call often, before MakeRequests.
  void OnIdle(Micros now);

  [[nodiscard]] bool busy() const { return !batches_.empty(); }
  void Stop() { batches_.clear(); }

 private:
  struct Batch {
    Slot last = 0;
    NodeId peer = 0;  // The peer with the request in flight, or 0.
    Micros asked_at = 0;
    std::set<NodeId> failed_peers;  // Peers that timed out, or whose answer did not help.
    std::vector<BlockPtr> blocks;
  };
  void DropDecided(Slot decided);
  /// Moves the batch's slots after `last`, if any, into a new batch.
  void SplitAfter(Slot last, Batch* batch);
  [[nodiscard]] bool IsPaused(Slot decided, Slot end, Micros now) const;
  void Plan(Slot decided, const std::vector<Source>& sources);
  [[nodiscard]] std::vector<NodeId> EligiblePeers(Slot first, const Batch& batch,
                                                  const std::vector<Source>& sources) const;
  [[nodiscard]] std::size_t CountInFlight(NodeId node) const;

  std::size_t batch_blocks_;
  Micros timeout_;
  std::map<Slot, Batch> batches_;  // By first slot, without gaps or overlaps.
  Micros busy_since_ = 0;          // When the node began to learn blocks; 0 while it is idle.
  Micros paused_until_ = 0;

  std::size_t blocks_per_message_ = batch_blocks_;  // Estimated from the last answer.
  // The last decided slots of this node and of the sources when the speed comparison began.
  Slot decided_at_start_ = 0;
  Slot end_at_start_ = 0;
};

}  // namespace cairn::replica
