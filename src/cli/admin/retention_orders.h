#pragma once
// The work of `retain` and `prune`, for the command line and the client's console alike.

#include <optional>
#include <string>

#include "client/retention.h"
#include "text/json.h"

namespace cairn::cli {

struct OrderOutcome {
  client::OperationResult result = {};
  std::string text = {};                   ///< For people, if the result is ok.
  text::Json more = text::Json::object();  ///< The fields that the verb adds to its JSON.
};

/// Sets the policy that `word` names. Without a word it shows the policy.
[[nodiscard]] OrderOutcome OrderRetain(client::Client* client,
                                       const std::optional<std::string>& word, bool drop_hashes);

/// Prunes if `name` is that of the cluster. `waits`: until the nodes have moved their bases.
/// `progress` gets each sentence once.
[[nodiscard]] OrderOutcome OrderPrune(client::Client* client, const std::string& name, bool waits,
                                      const client::PruneProgress& progress);

}  // namespace cairn::cli
