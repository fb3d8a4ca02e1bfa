#pragma once
// How long each lease still lives: the leader's own knowledge, which no block has.
//
// A keep-alive is no request of the chain. The leader notes it, and answers only after the quorum
// round of a linearizable read (R9), so that a deposed leader confirms nothing. When nobody kept a
// lease alive in time, the leader proposes its end: a kRevoke of client 0. So the store stays a
// function of the chain (R11).
//
// A new leader does not know what the old one has confirmed. It gives every lease its full time, from
// when all that it adopted is decided and applied; only then does it confirm keep-alives. So an end
// that an older leader has sealed either stands in the adopted log, and the lease is gone before a
// keep-alive is answered, or it can never be decided. A lease therefore never ends before its time; it
// ends later by the time without a leader.

#include <functional>
#include <map>
#include <vector>

#include "api/lease.h"
#include "kv/leases.h"

namespace cairn::replica {

class LeaseClock {
 public:
  /// Forgets all times: this node no longer leads.
  void Stop() { ends_.clear(); }
  /// Proposed ends were dropped: their leases have their full time again. An end that `is_sealed` may
  /// still be decided, so its lease stays as good as gone.
  void Withdraw(const std::function<bool(api::LeaseId)>& is_sealed);
  /// Looks at some of the leases; a few calls look at all. New ones have their full time from now on.
  /// Returns those whose time is over, until they and their keys are `most`. Each is returned once; from
  /// then on it is as good as gone. Requires: this node leads, and has applied all that it adopted.
  [[nodiscard]] std::vector<api::LeaseEnd> Look(const kv::Leases& leases, Micros now,
                                                std::size_t most);
  /// Answers a confirmed call: the lease, or all of them; empty if there is none.
  [[nodiscard]] std::vector<api::LeaseState> Answer(const api::LeaseCall& call,
                                                    const kv::Leases& leases, Micros now);

 private:
  struct End {
    Slot granted = 0;
    Micros at = 0;  // 0: it is proposed

    /// Starts the lease's time, unless this is its end already. An id may be granted again.
    End& For(const kv::Leases::Lease& lease, Micros now);
  };

  std::map<api::LeaseId, End> ends_;
  api::LeaseId next_ = 0;  // where the next look begins
};

}  // namespace cairn::replica
