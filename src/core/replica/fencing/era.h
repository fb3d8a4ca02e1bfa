#pragma once
// The era of a node: the hash of the closing block (core/chain/closing.h) with which its cluster was last restored
// or recovered; zeros if it never was. Every message names the sender's era, and a node heeds only its own.
// Incarnations can't do that: a backup does not know those that were admitted after it.
//
// A node with neither a block nor an era takes the era of a peer, by naming it or by storing that peer's
// blocks. A node from before a restore may still run, and may be heard first. So for a moment the empty node
// believes only peers that have a leader, and then it prefers a restored peer to one that never was.

#include "base/common/types.h"
#include "core/replica/peer_message.h"

namespace cairn::replica {

class Era {
 public:
  /// For so long after its start, an empty node waits for a peer that has a leader.
  static constexpr Micros kListenFor = kSecond;

  Era(const Hash& hash, Micros now) : hash_(hash), listens_until_(now + kListenFor) {}

  enum class Verdict {
    kHeed,
    kTaken,   ///< Heed it: this node has taken the sender's era.
    kIgnore,  ///< One of the two has no era yet.
    kOther,   ///< The sender is of another era.
  };
  /// `is_empty`: this node has no block but genesis. `led`: the sender's last heartbeat that was heeded
  /// says that it has a leader.
  [[nodiscard]] Verdict Judge(const Inbound& inbound, bool is_empty, bool led, Micros now);

  [[nodiscard]] const Hash& hash() const { return hash_; }

 private:
  Hash hash_;
  Micros listens_until_;
  bool has_heard_one_ = false;  // a peer has named an era
};

}  // namespace cairn::replica
