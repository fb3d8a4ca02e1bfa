#pragma once
// The work of `retain` and `prune`, for the command line and the client's console alike.

#include <optional>
#include <string>

#include "cli/admin/order_outcome.h"
#include "client/retention.h"

namespace cairn::cli {

/// Sets the policy that `word` names. Without a word it shows the policy.
[[nodiscard]] OrderOutcome OrderRetain(client::Client* client,
                                       const std::optional<std::string>& word, bool drop_hashes);

/// Prunes if `name` is that of the cluster. `waits`: until the nodes have moved their bases.
/// `progress` gets each sentence once.
[[nodiscard]] OrderOutcome OrderPrune(client::Client* client, const std::string& name, bool waits,
                                      const client::PruneProgress& progress);

}  // namespace cairn::cli
