#pragma once
// The work of `retain` and `prune`.

#include <functional>
#include <optional>
#include <string>

#include "cli/admin/order_outcome.h"
#include "client/retention.h"

namespace cairn::cli {

/// Takes a description of the blocks to delete, and returns the cluster name that the user types.
using AskForName = std::function<std::string(const std::string& blocks)>;

/// Sets the named policy, or shows the current policy if none is named. A period that would delete
/// existing blocks must be confirmed through `prompt`, unless that is null.
[[nodiscard]] OrderOutcome OrderRetain(client::Client* client,
                                       const std::optional<std::string>& word, bool drop_hashes,
                                       const AskForName& ask, const client::PruneProgress& note);

/// Prunes if `name` is the cluster's name. With `should_wait`, waits until the nodes have moved
/// their bases; the outcome is then partial if pruned values remain outside an archive.
[[nodiscard]] OrderOutcome OrderPrune(client::Client* client, const std::string& name, bool waits,
                                      const client::PruneProgress& progress);

}  // namespace cairn::cli
