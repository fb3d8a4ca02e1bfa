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

class Doubts {
 public:
  /// A suspicion expires `ttl` after it was last raised.
  Doubts(Micros lasts, Micros ask_again) : lasts_(lasts), ask_again_(ask_again) {}

  /// Opens or extends the peer's suspicion. Returns the nonce to send to the peer if a query is
  /// due. A new suspicion uses `new_nonce`, which must be unguessable.
  std::optional<std::uint64_t> Raise(NodeId peer, std::uint64_t fresh, Micros now);
  /// Closes the peer's suspicion on its reply. Returns false if the nonce does not match.
  bool Settle(NodeId peer, std::uint64_t number);
  /// Whether the peer has replied to this process run. If so, what it reports about other runs no
  /// longer matters, unless it names this run as the suspect.
  [[nodiscard]] bool KnowsThisLife(NodeId peer) const { return settled_.contains(peer); }
  [[nodiscard]] bool open(Micros now) const { return Peer(now) != 0; }
  /// Returns a peer with an open suspicion, or 0 if there is none.
  [[nodiscard]] NodeId Peer(Micros now) const;

 private:
  struct Doubt {
    std::uint64_t number = 0;
    Micros asked_at = 0;
    Micros until = 0;
  };

  Micros lasts_;
  Micros ask_again_;
  std::map<NodeId, Doubt> doubts_;
  std::set<NodeId> settled_;
};

}  // namespace cairn::replica
