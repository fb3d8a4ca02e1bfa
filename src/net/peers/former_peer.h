#pragma once
// A node that the chain has removed, or whose address or key it has replaced.

#include "base/common/types.h"
#include "net/wire/endpoint.h"

namespace cairn::net {

struct FormerPeer {
  PeerAddress address = {};     ///< Its last address and key.
  Incarnation incarnation = 0;  ///< The voting incarnation, which is refused; 0 if none.
  Slot until = 0;               ///< The slot of the change.
  bool removed = true;          ///< False if it is still a member.
};

}  // namespace cairn::net
