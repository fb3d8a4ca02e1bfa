#pragma once
// Collects the senders that claim to be a node but are rejected (R5, R7), for the node's log and
// status. A sender is reported once its rejection has persisted, and then at intervals.

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/common/types.h"

namespace cairn::replica {

struct RejectedSender {
  enum class Kind {
    kReplaced,      ///< The chain has replaced its incarnation.
    kStaleDisk,     ///< It started with fewer commits than an earlier run, and no run is active.
    kDuplicateRun,  ///< Another run of the same node is active; see `active_run_id`.
    kForked,        ///< Its decided blocks differ from this node's.
    kReportsFork,   ///< It rejects this node as forked.
    kOtherEra,      ///< Its `era` differs from this node's (era.h).
    kRemoved,       ///< The chain removed it at the slot `removed_at`.
    kOldRelease,    ///< Its release does not support Options::floor.
  };
  Kind kind = Kind::kReplaced;
  NodeId node = 0;
  Incarnation incarnation = 0;
  std::uint64_t run_id = 0;
  std::uint64_t active_run_id = 0;  ///< The run that is accepted instead; 0 if none.
  Hash era = {};
  Slot removed_at = 0;
};

class RejectionLog {
 public:
  /// A sender that is still being rejected is reported again after this time.
  static constexpr Micros kReportInterval = 60 * kSecond;

  /// Reports only rejections that last `min_duration`: a restart briefly looks like a duplicate.
  explicit RejectionLog(Micros min_duration) : min_duration_(min_duration) {}

  void Record(const RejectedSender& sender, Micros now);
  /// Whether a run of the node was recently rejected for this reason.
  [[nodiscard]] bool IsRejected(RejectedSender::Kind kind, NodeId node, Micros now) const;
  /// Returns the senders that became due for reporting since the last call.
  std::vector<RejectedSender> TakeReports() { return std::exchange(reports_, {}); }

 private:
  struct SenderState {
    RejectedSender::Kind kind = RejectedSender::Kind::kReplaced;
    Micros first_seen = 0;
    Micros last_seen = 0;
    Micros reported_at = 0;  // 0 if not yet reported.
  };

  Micros min_duration_;
  std::map<std::pair<NodeId, std::uint64_t>, SenderState> senders_;
  std::vector<RejectedSender> reports_;
};

}  // namespace cairn::replica
