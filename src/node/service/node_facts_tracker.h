#pragma once
// Tracks what the client ports report about the node, such as its leader, term and revision.

#include <optional>

#include "core/replica/replica.h"
#include "node/durable_state.h"
#include "node/ports/client_port.h"

namespace cairn::node {

/// Updates `leaderless_since` and `stalled_since` from a status that was taken at `now`.
void TrackLeader(const api::ReplicaStatus& status, Micros now, ports::NodeFacts* facts);

class NodeFactsTracker {
 public:
  /// The pointers are not owned.
  NodeFactsTracker(const replica::Replica* replica, const DurableState* durable)
      : replica_(replica), durable_(durable) {}

  /// Returns true if the facts have changed. `now` is monotonic.
  bool Update(bool leaving, Micros now);
  [[nodiscard]] const ports::NodeFacts& get() const { return facts_; }

 private:
  /// Returns the time of the last restore, recovery or import in microseconds, or 0. Each of these
  /// resets the rounds to 1 but keeps the cluster ID. Clients such as Patroni reject a node whose
  /// term has decreased, so this time is added to the round. Rounds grow by less than 1 per µs.
  [[nodiscard]] Micros EraStartTime() const;
  void ReadImportTime();
  /// Reads the time of the block that the last restore or recovery appended.
  void ReadClosingTime();

  const replica::Replica* replica_;
  const DurableState* durable_;
  ports::NodeFacts facts_;
  std::optional<Micros> import_time_;  // 0 if not imported; nullopt until known.
  Slot closing_slot_ = 0;
  Micros closing_time_ = 0;
  Micros next_poll_ = 0;
};

}  // namespace cairn::node
