#pragma once
// Describes the election that this node last won. It is used only for reporting.

#include <vector>

#include "base/common/ballot.h"

namespace cairn::replica {

struct Leadership {
  Ballot ballot;                    ///< None if this process run has never led.
  std::vector<NodeId> promised_by;  ///< The nodes that promised, this one included; ascending.
  NodeId adopted_from = 0;          ///< The node whose log was adopted (R3); may be this node.
  Slot decided = 0;                 ///< The decided slot of that log, as known then.
  Slot tip = 0;                     ///< The newest slot of that log.
};

}  // namespace cairn::replica
