#pragma once
// A leader gives its office to another voter. It seals no more blocks, waits until its tip is decided
// and that voter has it, and sends TakeOver; the voter then stands for election. Agreement does not
// rest on any of this, because it tolerates any candidate at any time. If nobody has taken over after
// half a second, the leader goes on.
//
// A node that is about to stop chooses its successor by itself. If no voter is fit, or the
// chosen one fails, it resigns, and the others elect a leader without waiting for its silence.
//
// This class decides; the replica seals, stands and steps down.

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

  /// Works towards "`node` leads", for a call that came at `since`. Returns the answer once there is
  /// one. Requires: this node leads.
  [[nodiscard]] std::optional<api::Answer> Pursue(NodeId node, Micros since);
  /// The same for "another voter leads". It answers only if that has failed.
  [[nodiscard]] std::optional<api::Answer> PursueAny(Micros since);
  /// This node is about to stop.
  void Leave() { leaving_ = true; }
  /// Takes the next step. True if this node must resign now. Requires: it leads.
  [[nodiscard]] bool Run();
  void OnStopLeading() { attempt_.reset(); }

  /// Whether the leader seals nothing, because it hands over.
  [[nodiscard]] bool active() const { return attempt_.has_value(); }
  [[nodiscard]] bool leaving() const { return leaving_; }
  /// Whether the voters that stay are a quorum without this node.
  [[nodiscard]] bool OthersCanGoOn() const;

 private:
  struct Attempt {
    NodeId to = 0;  // 0: not chosen yet
    Micros until = 0;
    Micros tell_at = 0;  // the next TakeOver
  };

  void Begin(NodeId to);
  /// Whether the node has a link that carries blocks, a vote and free space, and does not stop.
  [[nodiscard]] Status CheckFit(NodeId node) const;
  /// The slot up to which the node surely has this leader's log.
  [[nodiscard]] Slot Reached(NodeId node) const;
  /// The fit node that has most of the log; 0 if there is none.
  [[nodiscard]] NodeId Successor() const;

  Core& core_;
  const Disks& disks_;
  const StuckLinks& links_;
  std::optional<Attempt> attempt_;
  bool leaving_ = false;
  NodeId failed_ = 0;  // the last node that did not take over,
  Micros failed_at_ = 0;
};

}  // namespace cairn::replica
