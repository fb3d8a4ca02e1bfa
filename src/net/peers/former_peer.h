#pragma once
// A node that the chain has removed, or whose address or key it has replaced.

#include "base/common/types.h"
#include "net/wire/endpoint.h"

namespace cairn::net {

struct FormerPeer {
  PeerAddress address = {};     ///< The last one, with the key that it had.
  Incarnation incarnation = 0;  ///< In which it voted; 0: none that is refused.
  Slot until = 0;               ///< The slot of the change.
  bool removed = true;          ///< False: it is still a member.
};

}  // namespace cairn::net
