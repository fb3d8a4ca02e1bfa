#include "node/durable_state.h"

#include <fmt/format.h>

namespace cairn::node {

std::string DescribeLostChain(const DurableState& durable) {
  if (!durable.directory.identity().formed || durable.ledger->head().tip > 0 ||
      durable.is_joining) {
    return {};
  }
  const std::string& path = durable.directory.path();
  return fmt::format(
      "node {0} was a member of a cluster that had formed ({1}/identity says so), and has no chain "
      "any more. It learns the chain from a node that has it, and never takes part in forming a "
      "new cluster. If no node has the chain: put back what was moved away ({1}/quarantine), or "
      "run `cairn recover` on the directories that are left. To discard all data and start an "
      "empty cluster, stop every node and move its directory away, here with `mv -T {1} "
      "{1}.given-up`",
      durable.directory.identity().node, path);
}

std::string DescribePrunedBlocks(const DurableState& durable) {
  return fmt::format("node {} has pruned the blocks below slot {}, and has the chain from there on",
                     durable.directory.identity().node, durable.ledger->base());
}

}  // namespace cairn::node
