#pragma once
// When each lease was last kept alive, as this node knows it. No block has that knowledge.
//
// A keep-alive is no request of the chain. The leader notes it, and answers only after the quorum
// round of a linearizable read (R9), so that a deposed leader confirms nothing. When nobody kept a
// lease alive in time, the leader proposes its end: a kRevoke of client 0. So the store stays a
// function of the chain (R11).
//
// A lease's age is the time since its grant or its last keep-alive. An age that is too small is safe:
// the lease ends later. So a lease of which a node knows nothing has the age 0, from when the node
// first sees it. At cluster version 1 only the leader keeps ages, and a new leader knows none. From
// version 2 on all nodes keep them; lease_times.h says how, and why no lease ends early.
//
// A look at the leases remembers their earliest deadline, so that idle leases cost nothing until then.
//
// `now` is the node's lease time (lease_times.h) throughout.

#include <functional>
#include <map>
#include <vector>

#include "api/lease.h"
#include "core/kv/leases.h"
#include "core/replica/leases/lease_messages.h"

namespace cairn::replica {

class LeaseClock {
 public:
  /// Forgets all ages.
  void Forget() {
    ages_.clear();
    scans_.clear();
  }
  /// This node no longer leads: it keeps the ages, and forgets which ends it has proposed.
  void StepDown() {
    ++term_;
    scans_.clear();
  }
  /// Proposed ends were dropped: their leases have their full time again. An end that `is_sealed` may
  /// still be decided, so its lease stays as good as gone.
  void Withdraw(const std::function<bool(api::LeaseId)>& is_sealed);
  /// Looks at some of the leases; a few calls look at all. New ones have their full time from now on.
  /// Returns those whose time is over, until they and their keys are `most`. Each is returned once; from
  /// then on it is as good as gone. Requires, unless `most` is 0: this node leads and knows the ages.
  [[nodiscard]] std::vector<api::LeaseEnd> Look(const kv::Leases& leases, Micros now,
                                                std::size_t most);
  /// Answers a confirmed call: the lease, or all of them; empty if there is none.
  [[nodiscard]] std::vector<api::LeaseState> Answer(const api::LeaseCall& call,
                                                    const kv::Leases& leases, Micros now);

  /// Somebody keeps the lease alive.
  void Renew(api::LeaseId id, Micros now);
  /// Replaces what is known of the lease. Requires: `now` is not below the age.
  void Set(const LeaseAge& lease, Micros now);
  /// Makes the lease younger by `time`.
  void Credit(api::LeaseId id, Micros time, Micros now);
  /// The known ages from the id `from` on, as many as fit into a message.
  [[nodiscard]] AgePage Page(api::LeaseId from, Micros now) const;

 private:
  struct Age {
    Slot granted = 0;
    Micros since = 0;
    std::uint64_t ended_in = 0;  // the term in which this node proposed the end; 0: none

    /// Starts the lease's time, unless this is its age already. An id may be granted again.
    Age& For(const kv::Leases::Lease& lease, Micros now);
    [[nodiscard]] Micros At(Micros now) const { return now > since ? now - since : 0; }
  };

  /// The result of a scan by Look. Repeating the scan before `due` would only advance next_.
  struct Scan {
    Micros due = 0;
    api::LeaseId next = 0;
  };

  /// Discards scans_ if the lease time has gone back, because a renewal can then bring a deadline forward.
  void NoteTime(Micros now);
  /// Brings scans_ up to date with the leases that were granted or have ended, or else discards it.
  void NoteChanges(const kv::Leases& leases, Micros now);

  std::map<api::LeaseId, Scan> scans_;  // by the id at which the scan began
  std::uint64_t generation_ = 0;        // of the leases, when scans_ was filled
  Micros latest_ = 0;                   // the greatest lease time so far
  std::map<api::LeaseId, Age> ages_;
  api::LeaseId next_ = 0;   // where the next look begins
  std::uint64_t term_ = 1;  // counts this node's terms as a leader
};

}  // namespace cairn::replica
