#pragma once
// A node that the chain has removed, or whose key it has replaced.

#include "common/types.h"
#include "net/wire/endpoint.h"

namespace cairn::net {

struct FormerPeer {
  PeerAddress address = {};     ///< The last one, with the key that it had.
  Incarnation incarnation = 0;  ///< In which it voted; 0: none that is refused.
  Slot until = 0;               ///< The slot of the change.
  bool removed = true;          ///< False: only its key was replaced.
};

}  // namespace cairn::net
