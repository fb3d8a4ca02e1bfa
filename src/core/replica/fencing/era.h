#pragma once
// Filters messages by era: the hash of the closing block (core/chain/closing.h) of the cluster's
// last restore or recovery, or zeros if there was none. Every message carries its sender's era, and
// a node accepts only its own. Incarnations can't do this job, because a backup does not know the
// incarnations that were admitted after it.
//
// A node with neither blocks nor an era adopts a peer's era, from a heartbeat or by storing the
// peer's blocks. A node from before a restore may still be running and be heard first. So an empty
// node at first trusts only peers that have a leader, and afterwards prefers restored peers.

#include "base/common/types.h"
#include "core/replica/peer_message.h"

namespace cairn::replica {

class Era {
 public:
  /// How long after its start an empty node waits for a peer that has a leader.
  static constexpr Micros kStartupWait = kSecond;

  Era(const Hash& hash, Micros now) : hash_(hash), wait_until_(now + kStartupWait) {}

  enum class Verdict {
    kAccept,
    kAdopted,  ///< Accept the message; this node has just adopted the sender's era.
    kIgnore,   ///< The sender or this node has no era yet.
    kOtherEra,
  };
  /// `is_empty` means that this node has only the genesis block. `sender_has_leader` comes from the
  /// sender's last accepted heartbeat.
  [[nodiscard]] Verdict Check(const Inbound& inbound, bool is_empty, bool sender_has_leader,
                              Micros now);

  [[nodiscard]] const Hash& hash() const { return hash_; }

 private:
  Hash hash_;
  Micros wait_until_;
  bool has_seen_era_ = false;  // A peer has sent a nonzero era.
};

}  // namespace cairn::replica
