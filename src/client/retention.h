#pragma once
// Reads and sets which blocks a cluster keeps, and has it prune (base/common/retention.h).

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/retention.h"
#include "client/client.h"

namespace cairn::client {

/// Reads what NameOfPolicy writes. Usage if the word is no policy.
[[nodiscard]] Result<RetentionPolicy> ParsePolicy(std::string_view word, bool drop_hashes);

/// The policy at the node that has applied most; nothing if no answering node knows policies.
[[nodiscard]] std::optional<RetentionPolicy> PolicyIn(const std::vector<NodeReport>& reports);
/// The same, once a node with a majority answers. Nodes that know no policies keep all blocks.
[[nodiscard]] Result<RetentionPolicy> AskPolicy(Client& client);
/// kUnknownOutcome if the order was sent and not confirmed.
OperationResult SetPolicy(Client& client, const RetentionPolicy& policy);

/// Takes a sentence about the step that is under way. The same one may come again.
using PruneProgress = std::function<void(const std::string& words)>;

/// Has the cluster agree on a checkpoint above all writes that are acknowledged so far; the result has
/// its slot. kUnknownOutcome if the majority is lost meanwhile, or `patience` is over.
OperationResult Prune(Client& client, Micros patience, const PruneProgress& progress);

/// A node that still has blocks below an agreed checkpoint.
struct Unpruned {
  NodeId node = 0;
  std::string why = {};
};
/// Waits until each node has its base at `slot` or above, is silent, or has stood still for a while.
/// Returns those of the last two kinds.
[[nodiscard]] std::vector<Unpruned> AwaitBases(Client& client, Slot slot,
                                               const PruneProgress& progress);

}  // namespace cairn::client
