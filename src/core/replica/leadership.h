#pragma once
// How a node became leader: facts for reports to people.

#include <vector>

#include "base/common/ballot.h"

namespace cairn::replica {

struct Leadership {
  Ballot ballot;                 ///< None: this node has not led in this life.
  std::vector<NodeId> promised;  ///< The nodes that promised, this one included; ascending.
  NodeId adopted_from = 0;       ///< The node whose log it adopted (R3); may be itself.
  Slot decided = 0;              ///< The decided slot of that log, as known then.
  Slot tip = 0;                  ///< The newest slot of that log.
};

}  // namespace cairn::replica
