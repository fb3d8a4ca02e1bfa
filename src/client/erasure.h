#pragma once
// Waits until the nodes have erased pruned values from their files (api/erasure_notes.h).

#include <string>
#include <vector>

#include "client/retention.h"

namespace cairn::client {

/// Files of a node that may still contain pruned values.
struct LeftoverFiles {
  NodeId node = 0;
  std::string files = {};   ///< Their paths, and what the operator should do.
  bool is_archive = false;  ///< The files are the archive, which is meant to keep pruned blocks.
};

/// Waits until each node has finished erasing, is down, or has made no progress for a minute. Skips
/// the nodes in `unpruned`, which must be the result of AwaitBases.
[[nodiscard]] std::vector<LeftoverFiles> AwaitErasure(Client& client,
                                                      const std::vector<UnprunedNode>& unpruned,
                                                      const PruneProgressCallback& progress);

}  // namespace cairn::client
