#pragma once
// Collects the state of a node that its ports report to clients (door::NodeFacts).

#include <optional>

#include "core/replica/replica.h"
#include "node/door/door.h"
#include "node/durable_state.h"

namespace cairn::node {

/// Updates `leaderless_since` and `stalled_since` from a status that was taken at `now`.
void TrackLeader(const api::ReplicaStatus& status, Micros now, door::NodeFacts* facts);

class DoorFacts {
 public:
  /// The pointers are not owned.
  DoorFacts(const replica::Replica* replica, const DurableState* durable)
      : replica_(replica), durable_(durable) {}

  /// Returns true if the facts have changed. `now` is monotonic.
  bool Update(bool leaving, Micros now);
  [[nodiscard]] const door::NodeFacts& get() const { return facts_; }

 private:
  /// Returns the time of the last restore, recovery or import in microseconds, or 0. Each of them starts the
  /// rounds at 1 again, but keeps the cluster id. Clients such as Patroni reject a node whose term has fallen,
  /// so this time is added to the round. No cluster holds an election per microsecond.
  [[nodiscard]] Micros StartOfEra() const;
  void ReadImportTime();
  /// Reads the time of the last closing block.
  void ReadClosingTime();

  const replica::Replica* replica_;
  const DurableState* durable_;
  door::NodeFacts facts_;
  std::optional<Micros> import_time_;  // 0: the cluster was not imported; empty: not known yet
  Slot closing_slot_ = 0;
  Micros closing_time_ = 0;
  Micros next_poll_ = 0;
};

}  // namespace cairn::node
