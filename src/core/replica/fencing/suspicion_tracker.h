#pragma once
// Tracks peers that suspect this node's disk (R7): a peer has seen more commits from this node than
// its ledger had when this process started (peer_run_tracker.h). While a suspicion is open, the
// node does not vote, which is always safe, and asks the peer to confirm. Only a reply to that
// query counts as proof. If none comes, because the message was forged or the peer is gone, the
// suspicion expires, so a single message can suspend the vote only for a limited time.

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "base/common/types.h"

namespace cairn::replica {

class SuspicionTracker {
 public:
  /// A suspicion expires `ttl` after it was last raised.
  SuspicionTracker(Micros ttl, Micros retry_interval)
      : ttl_(ttl), retry_interval_(retry_interval) {}

  /// Opens or extends the peer's suspicion. Returns the nonce to send to the peer if a query is
  /// due. A new suspicion uses `new_nonce`, which no earlier run may have used.
  std::optional<std::uint64_t> Raise(NodeId peer, std::uint64_t new_nonce, Micros now);
  /// Closes the peer's suspicion on its reply. Returns false if the nonce does not match.
  bool Resolve(NodeId peer, std::uint64_t nonce);
  /// Whether the peer has replied to this process run. If so, what it reports about other runs no
  /// longer matters, unless it names this run as the suspect.
  [[nodiscard]] bool KnowsThisRun(NodeId peer) const { return resolved_.contains(peer); }
  [[nodiscard]] bool IsOpen(Micros now) const { return SuspectedBy(now) != 0; }
  /// Returns a peer with an open suspicion, or 0 if there is none.
  [[nodiscard]] NodeId SuspectedBy(Micros now) const;

 private:
  struct Suspicion {
    std::uint64_t nonce = 0;
    Micros asked_at = 0;
    Micros expires_at = 0;
  };

  Micros ttl_;
  Micros retry_interval_;
  std::map<NodeId, Suspicion> suspicions_;
  std::set<NodeId> resolved_;
};

}  // namespace cairn::replica
