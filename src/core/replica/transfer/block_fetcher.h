#pragma once
// Fetches decided blocks from peers: blocks that this node has missed (catch_up.h), and blocks that
// its disk has lost (repair.h). It also serves the peers' requests for blocks.
//
// The leader answers a Behind with the same blocks that a Fetch returns. So a node has only one of
// the two requests in flight, unless it has received no block for two election timeouts.

#include <functional>
#include <map>
#include <vector>

#include "core/paxos/message.h"
#include "core/replica/core.h"
#include "core/replica/disks.h"
#include "core/replica/transfer/catch_up.h"
#include "core/replica/transfer/repair.h"

namespace cairn::replica {

class BlockFetcher {
 public:
  /// `core` and `disks` are not owned. `on_overruled` is called when this node learns decided
  /// blocks that contradict what it proposed (R5): it must stop leading.
  BlockFetcher(Core& core, const Disks& disks, const RecoveredState& recovered,
               std::function<void()> on_overruled);

  /// Requests missing blocks. Call once per tick, and with `is_continuing` after blocks arrive.
  void Poll(bool is_continuing);
  /// Resumes fetching if it was waiting for blocks to be applied.
  void OnApplied();
  void RequestLostBlocks();
  /// Fetches the decided blocks of `node`, which a candidate needs before it can adopt a log.
  void FetchForCandidate(NodeId node);

  /// Records a slow message's progress. TCP may stall after a loss, so hearing the peer counts too.
  void OnMessageProgress(NodeId peer, Micros time) {
    arrivals_.Record(peer, std::max(time, core_.election.HeardAt(peer)));
  }
  /// Sets whether the leader's last blocks extended the log. If so, its next blocks need no fetch.
  void SetInSync(bool in_sync) { in_sync_ = in_sync || AwaitsLeader(); }
  [[nodiscard]] const ArrivalTracker& arrivals() const { return arrivals_; }
  /// Returns false if a Behind would request blocks that this node is fetching or about to fetch.
  [[nodiscard]] bool MaySendBehind(NodeId leader) const;
  /// Delays further fetches until the leader has had time to answer.
  void OnBehindSent();

  /// Drops the requests in flight, and the batches that wait for earlier blocks.
  void CancelCatchUp() { catch_up_.Stop(); }

  void OnBaseMoved() { repair_.DropBelow(core_.base.slot); }

  void OnFetch(NodeId from, const paxos::Fetch& fetch);
  /// Learns or repairs blocks from a peer. Returns true if the decided slot has advanced.
  bool OnBlocks(NodeId from, const paxos::Blocks& blocks);

  /// Returns the lost blocks that peers have sent since the last call. The caller must write them.
  [[nodiscard]] std::vector<BlockPtr> TakeRepaired() { return std::exchange(repaired_, {}); }
  [[nodiscard]] bool has_repaired() const { return !repaired_.empty(); }
  /// Returns whether blocks are being fetched, or still have to be.
  [[nodiscard]] bool busy() const {
    return catch_up_.busy() || awaits_apply_ || !repair_.complete();
  }
  [[nodiscard]] Slot lost_blocks() const { return repair_.missing(); }
  /// Returns the number of useful blocks that each peer has sent.
  [[nodiscard]] const std::map<NodeId, Slot>& fetched() const { return fetched_; }
  /// Returns the number of lost blocks that were fetched again.
  [[nodiscard]] Slot restored_blocks() const { return restored_blocks_; }
  /// Returns when Poll last saw the decided slot advance.
  [[nodiscard]] Micros decided_at() const { return decided_at_; }
  /// Returns when a lost block was last restored, or else when the node started.
  [[nodiscard]] Micros restored_at() const { return restored_at_; }
  /// Returns the highest slot that the disk has lost, or 0.
  [[nodiscard]] Slot last_lost() const {
    return repair_.complete() ? 0 : repair_.holes().back().last;
  }

 private:
  /// `since` is the start of the wait, or 0 if no answer is expected.
  [[nodiscard]] bool IsArrivingAfter(NodeId peer, Micros since) const {
    return since != 0 && arrivals_.IsArriving(peer, since, core_.ElectionTimeout(), core_.now);
  }
  /// Returns the time within which a peer's answer arrives, or is noticed as a slow message.
  [[nodiscard]] Micros ResponseTimeout() const;
  /// Returns whether a peer with this decided slot is far enough ahead to fetch without delay.
  [[nodiscard]] bool IsFarBehind(Slot decided) const;
  /// Returns whether a peer is ahead, and nothing has made progress for two election timeouts.
  [[nodiscard]] bool IsStuck() const;
  /// Returns whether the first block of the answer to a Behind can still be expected.
  [[nodiscard]] bool AwaitsLeader() const;
  void RequestMissingBlocks(bool is_continuing);
  /// A peer that is ahead of the leader has blocks that the leader has lost, or another chain.
  void FetchFromPeersAhead();
  /// Sends the blocks that are in memory, and leaves the others to the driver.
  void Serve(const ServeBlocks& serve);
  void Learn(const std::vector<BlockPtr>& blocks);
  void LearnInOrder();

  Core& core_;
  const Disks& disks_;
  std::function<void()> on_overruled_;
  CatchUp catch_up_;
  ArrivalTracker arrivals_;
  bool in_sync_ = true;
  std::optional<Micros> behind_since_ = 0;  // Empty while no peer is ahead.
  bool awaits_apply_ = false;               // Fetching pauses until more blocks are applied.
  Slot last_decided_;                       // As of the last Poll.
  Micros decided_at_;
  Micros leader_deadline_ = 0;  // For the answer to the last Behind.
  Slot requested_slot_ = 0;     // The first undecided slot when the last Behind was sent.
  Slot gap_at_start_ = 0;  // The number of missing blocks when the last round of fetches began.
  Micros candidate_deadline_ = 0;
  std::map<NodeId, Slot> fetched_;
  Slot restored_blocks_ = 0;
  Micros restored_at_;
  Repair repair_;
  std::vector<BlockPtr> repaired_;
  NodeId repair_peer_ = 0;
  Micros repair_deadline_ = 0;
};

}  // namespace cairn::replica
