#pragma once
// Transfers leadership to another voter. The leader stops sealing, waits until its tip is decided
// and the voter has it, and sends TakeOver, upon which the voter starts an election. Safety does
// not depend on this, because Paxos tolerates any candidate at any time. If no node has taken over
// after half a second (longer on slow links), the leader resumes.
//
// A leader that is shutting down chooses its own successor. If no voter is eligible or the transfer
// fails, it resigns, so that the others elect a leader without waiting for a timeout.
//
// This class only decides; Replica seals, campaigns and steps down.

#include <optional>

#include "api/answer.h"
#include "core/replica/core.h"
#include "core/replica/disks.h"
#include "core/replica/stuck_links.h"

namespace cairn::replica {

class Handover {
 public:
  /// No argument is owned.
  Handover(Core& core, const Disks& disks, const StuckLinks& links)
      : core_(core), disks_(disks), links_(links) {}

  /// Starts or continues a transfer to `node` for an admin call. Returns the call's answer, or
  /// nullopt while it must wait. Requires: this node leads.
  [[nodiscard]] std::optional<api::Answer> TransferTo(NodeId node, Micros arrived_at);
  /// Like TransferTo, but chooses the successor, and returns an answer only on failure.
  [[nodiscard]] std::optional<api::Answer> TransferToAny(Micros arrived_at);
  /// Records that this node is shutting down.
  void Leave() { leaving_ = true; }
  /// Advances the transfer. Returns true if this node must resign now. Requires: this node leads.
  [[nodiscard]] bool Poll();
  void OnStopLeading() { attempt_.reset(); }

  /// Whether a transfer is in progress, during which the leader seals nothing.
  [[nodiscard]] bool active() const { return attempt_.has_value(); }
  [[nodiscard]] bool leaving() const { return leaving_; }
  /// Whether the other eligible voters form a quorum without this node.
  [[nodiscard]] bool OthersHaveQuorum() const;

 private:
  struct Attempt {
    NodeId to = 0;  // 0 until a successor is chosen.
    Micros deadline = 0;
    Micros next_take_over_at = 0;
  };

  void Begin(NodeId to);
  /// Returns kUnavailable unless the node has a working link, a vote and free space, and is not
  /// shutting down.
  [[nodiscard]] Status CheckEligible(NodeId node) const;
  /// Returns the slot up to which the node is known to have this leader's log.
  [[nodiscard]] Slot MatchedSlot(NodeId node) const;
  /// Returns the eligible node with the most of the log, or 0 if none is nearly caught up.
  [[nodiscard]] NodeId ChooseSuccessor() const;

  Core& core_;
  const Disks& disks_;
  const StuckLinks& links_;
  std::optional<Attempt> attempt_;
  bool leaving_ = false;
  NodeId failed_node_ = 0;  // The last node that failed to take over.
  Micros failed_at_ = 0;
};

}  // namespace cairn::replica
