#pragma once
// Fetches decided blocks from peers: those that this node missed (catch_up.h), and those that its
// disk has lost (repair.h). It also sends the blocks that peers ask for.
//
// The leader answers a Behind with the same blocks that a Fetch brings. So a node has only one of the two
// requests open, unless it has received no block for two election timeouts.

#include <functional>
#include <map>
#include <vector>

#include "core/paxos/message.h"
#include "core/replica/core.h"
#include "core/replica/disks.h"
#include "core/replica/transfer/catch_up.h"
#include "core/replica/transfer/repair.h"

namespace cairn::replica {

class Learner {
 public:
  /// `core` and `disks` are not owned. `on_overruled` is called when this node learns decided
  /// blocks that contradict what it proposed (R5): it must stop leading.
  Learner(Core& core, const Disks& disks, const Recovered& recovered,
          std::function<void()> on_overruled);

  /// Asks for missing blocks. Called once a tick, and after each piece that arrives.
  void Run(bool goes_on);
  /// Blocks were applied: asks for more if it waited for that.
  void OnApplied();
  void AskForRepair();
  /// Fetches the decided blocks of `node`: a candidate needs them before it can adopt a log.
  void FetchForCandidate(NodeId node);

  /// TCP may pause after a loss, so a message also counts as arriving for as long as its sender is heard.
  void NoteArriving(NodeId peer, Micros at) {
    arrivals_.Note(peer, std::max(at, core_.election.HeardAt(peer)));
  }
  /// Sets whether the leader's last blocks continued the log. If so, its next ones need no fetch.
  void SetInStep(bool in_step) { in_step_ = in_step || AwaitsLeader(); }
  [[nodiscard]] const Arrivals& arrivals() const { return arrivals_; }
  /// Returns false if a Behind would ask the leader for blocks that this node fetches, or is about to fetch.
  [[nodiscard]] bool MaySendBehind(NodeId leader) const;
  /// Delays further fetches until the leader has had time to answer.
  void OnBehindSent();

  /// Drops the blocks that wait for earlier ones, and the open questions.
  void ForgetPieces() { catch_up_.Stop(); }

  /// The ledger's base has moved.
  void OnBaseMoved() { repair_.StrikeBelow(core_.base.slot); }

  void OnFetch(NodeId from, const paxos::Fetch& fetch);
  /// True if more is decided now.
  bool OnBlocks(NodeId from, const paxos::Blocks& blocks);

  /// Lost blocks that peers have sent since the last call. The caller must write them.
  [[nodiscard]] std::vector<BlockPtr> TakeRepaired() { return std::exchange(repaired_, {}); }
  [[nodiscard]] bool has_repaired() const { return !repaired_.empty(); }
  /// Whether blocks are being fetched, or must be.
  [[nodiscard]] bool busy() const { return catch_up_.busy() || waits_ || !repair_.whole(); }
  /// Number of blocks that the disk has lost.
  [[nodiscard]] Slot lost() const { return repair_.missing(); }
  /// Number of useful blocks that each other node has sent.
  [[nodiscard]] const std::map<NodeId, Slot>& fetched() const { return fetched_; }
  /// Number of blocks that the disk had lost and that were fetched again.
  [[nodiscard]] Slot restored() const { return restored_; }
  /// When the decided slot last moved, as Run saw it.
  [[nodiscard]] Micros decided_at() const { return decided_at_; }
  /// When a lost block last came back, or the node started.
  [[nodiscard]] Micros restored_at() const { return restored_at_; }
  /// The highest block that the disk has lost; 0: none.
  [[nodiscard]] Slot last_lost() const { return repair_.whole() ? 0 : repair_.holes().back().last; }

 private:
  /// `since`: when the wait began; 0: nothing is awaited.
  [[nodiscard]] bool IsArrivingAfter(NodeId peer, Micros since) const {
    return since != 0 && arrivals_.IsArriving(peer, since, core_.ElectionTime(), core_.now);
  }
  /// Returns the time within which a peer's answer arrives, or is noticed as a slow message.
  [[nodiscard]] Micros AnswerTime() const;
  /// Returns whether a peer with this decided slot is so far ahead that this node fetches without delay.
  [[nodiscard]] bool IsFarBehind(Slot decided) const;
  /// Returns whether a peer is ahead, and no block has arrived or made progress for two election timeouts.
  [[nodiscard]] bool IsStuck() const;
  /// Returns whether the first block of the answer to a Behind can still be expected.
  [[nodiscard]] bool AwaitsLeader() const;
  void AskForMore(bool goes_on);
  /// A node without a vote that is ahead of the leader may have another chain. Its blocks show that.
  void AskWhoIsAhead();
  /// Sends the blocks that are in memory, and leaves the others to the driver.
  void Serve(const ServeBlocks& serve);
  void Learn(const std::vector<BlockPtr>& blocks);
  void LearnInOrder();

  Core& core_;
  const Disks& disks_;
  std::function<void()> on_overruled_;
  CatchUp catch_up_;
  Arrivals arrivals_;
  bool in_step_ = true;
  std::optional<Micros> behind_since_ = 0;  // empty while no peer is ahead
  bool waits_ = false;                      // until the blocks that are here are applied
  Slot last_decided_;                       // to notice that no blocks come
  Micros decided_at_;
  Micros leader_deadline_ = 0;  // for the answer to the last Behind
  Slot asked_leader_for_ = 0;   // the first undecided slot at the last Behind
  Slot gap_at_start_ = 0;       // the number of missing blocks when the last round of fetches began
  Micros fetch_until_ = 0;      // the deadline of a candidate's Fetch
  std::map<NodeId, Slot> fetched_;
  Slot restored_ = 0;
  Micros restored_at_;
  Repair repair_;
  std::vector<BlockPtr> repaired_;
  NodeId repair_asked_ = 0;
  Micros repair_until_ = 0;  // the deadline of the answer
};

}  // namespace cairn::replica
