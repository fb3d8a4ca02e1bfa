#pragma once
// Tracks, in memory only, when each lease was last kept alive.
//
// Keep-alives are not written to the chain. The leader records one, and answers it only after the
// quorum round of a linearizable read (R9), so that a deposed leader confirms nothing. When a lease
// expires, the leader proposes a kRevoke of client 0, so the store stays a function of the chain
// (R11).
//
// A lease's age is the time since its grant or last keep-alive. Underestimating an age is safe,
// because the lease only expires later. So a lease starts at age 0 when a node first sees it. At
// cluster version 1 only the leader keeps ages, and a new leader knows none. From version 2 on all
// nodes keep them; lease_times.h explains how, and why no lease expires early.
//
// Each scan caches its earliest deadline, so that idle leases cost nothing until then. `now` is
// always the node's lease time (lease_times.h).

#include <functional>
#include <map>
#include <vector>

#include "api/lease.h"
#include "core/kv/leases.h"
#include "core/replica/leases/lease_messages.h"

namespace cairn::replica {

class LeaseClock {
 public:
  void Clear() {
    ages_.clear();
    scans_.clear();
  }
  /// Keeps the ages, but forgets which revokes this node has proposed as leader.
  void StepDown() {
    ++term_;
    scans_.clear();
  }
  /// Restarts the TTL of leases whose proposed revoke was dropped. A revoke for which `is_sealed`
  /// is true may still be decided, so its lease stays expired.
  void WithdrawRevokes(const std::function<bool(api::LeaseId)>& is_sealed);
  /// Scans the next part of the leases, starts the TTL of new ones, and returns the expired ones
  /// until their count plus their keys reaches `budget`. A lease is returned once, and counts as
  /// gone from then on. Requires, unless `budget` is 0: this node leads and knows the ages.
  [[nodiscard]] std::vector<api::LeaseRevoke> CollectExpired(const kv::Leases& leases, Micros now,
                                                             std::size_t budget);
  /// Answers a confirmed call, renewing the lease if asked. Returns the matching unexpired leases.
  [[nodiscard]] std::vector<api::LeaseState> Answer(const api::LeaseCall& call,
                                                    const kv::Leases& leases, Micros now);

  /// Resets the lease's age to 0, if the lease is known.
  void Renew(api::LeaseId id, Micros now);
  /// Overwrites the lease's age. Requires: `now` is at least that age.
  void Set(const LeaseAge& lease, Micros now);
  void ReduceAge(api::LeaseId id, Micros time, Micros now);
  /// Returns the known ages from the id `from` on, as many as fit into a message.
  [[nodiscard]] AgePage Page(api::LeaseId from, Micros now) const;

 private:
  struct Age {
    Slot granted = 0;
    Micros renewed_at = 0;
    std::uint64_t revoked_in_term = 0;  // The term in which this node proposed a revoke; 0 if none.

    /// Resets the entry if it belongs to another grant, because an id may be granted again.
    Age& InitFor(const kv::Leases::Lease& lease, Micros now);
    [[nodiscard]] Micros At(Micros now) const { return now > renewed_at ? now - renewed_at : 0; }
  };

  /// The result of a scan by CollectExpired. Repeating it before `due` would only advance next_id_.
  struct Scan {
    Micros due = 0;
    api::LeaseId next = 0;
  };

  /// Discards scans_ if the lease time has gone back, because a renewal can then bring a deadline
  /// forward.
  void ObserveTime(Micros now);
  /// Updates scans_ for the leases that were granted or revoked, or discards it if there are many.
  void ApplyChanges(const kv::Leases& leases, Micros now);

  std::map<api::LeaseId, Scan> scans_;  // By the id at which the scan began.
  std::uint64_t generation_ = 0;        // Leases::generation() when scans_ was last updated.
  Micros max_time_ = 0;                 // The greatest lease time so far.
  std::map<api::LeaseId, Age> ages_;
  api::LeaseId next_id_ = 0;  // Where the next scan begins.
  std::uint64_t term_ = 1;    // Counts this node's terms as leader.
};

}  // namespace cairn::replica
