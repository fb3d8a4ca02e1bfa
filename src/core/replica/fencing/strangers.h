#pragma once
// Collects the senders that claim to be a node but are rejected (R5, R7), for the node's log and
// status. A sender is reported once its rejection has persisted, and then at intervals.

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/common/types.h"

namespace cairn::replica {

struct Stranger {
  enum class Kind {
    kReplaced,     ///< The chain has replaced its incarnation.
    kOlderMemory,  ///< It started with fewer commits than an earlier run, and no run is active.
    kSecondLife,   ///< Another run of the same node is active; see `active_run_id`.
    kForked,       ///< Its decided blocks differ from this node's.
    kSaysForked,   ///< It rejects this node as forked.
    kOtherEra,     ///< Its `era` differs from this node's (era.h).
    kRemoved,      ///< The chain removed it at the slot `removed_at`.
    kOldRelease,   ///< Its release does not support Options::floor.
  };
  Kind kind = Kind::kReplaced;
  NodeId node = 0;
  Incarnation incarnation = 0;
  std::uint64_t life = 0;
  std::uint64_t heard = 0;  ///< The run that is accepted instead; 0 if none.
  Hash era = {};
  Slot removed = 0;
};

class Strangers {
 public:
  /// A sender that is still being rejected is reported again after this time.
  static constexpr Micros kTellAgain = 60 * kSecond;

  /// Reports only rejections that last `min_duration`: a restart briefly looks like a duplicate.
  explicit Strangers(Micros lasting) : lasting_(lasting) {}

  void Note(const Stranger& stranger, Micros now);
  /// Whether a run of the node was recently rejected for this reason.
  [[nodiscard]] bool Hears(Stranger::Kind kind, NodeId node, Micros now) const;
  /// Returns the senders that became due for reporting since the last call.
  std::vector<Stranger> Take() { return std::exchange(told_, {}); }

 private:
  struct Known {
    Stranger::Kind kind = Stranger::Kind::kReplaced;
    Micros since = 0;
    Micros last = 0;
    Micros told_at = 0;  // 0 if not yet reported.
  };

  Micros lasting_;
  std::map<std::pair<NodeId, std::uint64_t>, Known> known_;
  std::vector<Stranger> told_;
};

}  // namespace cairn::replica
