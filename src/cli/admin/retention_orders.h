#pragma once
// The work of `retain` and `prune`.

#include <functional>
#include <optional>
#include <string>

#include "cli/admin/order_outcome.h"
#include "client/retention.h"

namespace cairn::cli {

/// Gets a phrase that describes the blocks to be deleted, and returns the cluster name that the user gives.
using AskForName = std::function<std::string(const std::string& blocks)>;

/// Sets the policy that `word` names. Without a word it shows the policy. A period that would delete
/// existing blocks needs the cluster's name from `ask`, unless `ask` is null.
[[nodiscard]] OrderOutcome OrderRetain(client::Client* client,
                                       const std::optional<std::string>& word, bool drop_hashes,
                                       const AskForName& ask, const client::PruneProgress& note);

/// Prunes if `name` is that of the cluster. `waits`: until the nodes have moved their bases.
/// `progress` gets each sentence once. The outcome is partial if pruned values remain outside an archive.
[[nodiscard]] OrderOutcome OrderPrune(client::Client* client, const std::string& name, bool waits,
                                      const client::PruneProgress& progress);

}  // namespace cairn::cli
