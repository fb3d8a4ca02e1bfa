#pragma once
// Waits until the nodes have erased the values that `cairn prune` has deleted (api/erasure.h).

#include <string>
#include <vector>

#include "client/retention.h"

namespace cairn::client {

/// Files of a node that may still contain pruned values.
struct Leftover {
  NodeId node = 0;
  std::string files = {};   ///< Their paths, and the next step.
  bool is_archive = false;  ///< The files are the archive, whose purpose is to keep pruned blocks.
};

/// Waits until each node but the `unpruned` ones has finished, is silent, or has made no progress for a
/// minute. Requires: AwaitBases has returned `unpruned`.
[[nodiscard]] std::vector<Leftover> AwaitErasure(Client& client,
                                                 const std::vector<Unpruned>& unpruned,
                                                 const PruneProgress& progress);

}  // namespace cairn::client
