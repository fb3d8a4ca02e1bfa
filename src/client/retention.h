#pragma once
// Reads and sets a cluster's retention policy (base/common/retention.h), and requests pruning.

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/retention.h"
#include "client/client.h"

namespace cairn::client {

/// Parses the output of FormatRetentionPolicy. Returns kUsage if `word` is not a policy.
[[nodiscard]] Result<RetentionPolicy> ParsePolicy(std::string_view word, bool drop_hashes);

/// Returns the policy of the most up-to-date node, or nullopt if no node has replied.
[[nodiscard]] std::optional<RetentionPolicy> NewestPolicy(const std::vector<NodeReport>& reports);
/// Polls until an up-to-date node with a quorum replies, and returns the policy.
[[nodiscard]] Result<RetentionPolicy> GetPolicy(Client& client);
/// Returns kUnknownOutcome if the request was sent but not confirmed.
OperationResult SetPolicy(Client& client, const RetentionPolicy& policy);

/// Receives a description of the current step, possibly the same one repeatedly.
using PruneProgressCallback = std::function<void(const std::string& message)>;

/// Makes the cluster agree on a checkpoint that covers all writes acknowledged so far; the result
/// has its slot. Returns kUnknownOutcome if the majority is lost or can't write the checkpoint, or
/// if `timeout` expires.
OperationResult Prune(Client& client, Micros timeout, const PruneProgressCallback& progress);

/// A node that still has blocks below an agreed checkpoint.
struct UnprunedNode {
  NodeId node = 0;
  std::string why = {};
};
/// Waits until each node has its base at `slot` or above, is down, or has stalled. Returns the
/// nodes that are down or have stalled.
[[nodiscard]] std::vector<UnprunedNode> AwaitBases(Client& client, Slot slot,
                                                   const PruneProgressCallback& progress);

}  // namespace cairn::client
