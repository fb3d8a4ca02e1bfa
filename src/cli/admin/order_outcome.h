#pragma once
// The outcome of an admin's command, as text and as JSON.

#include <string>

#include "base/text/json.h"
#include "client/operation.h"

namespace cairn::cli {

/// The exit code of a command that has changed the cluster, and then failed.
inline constexpr int kExitApplied = 8;

struct OrderOutcome {
  client::OperationResult result = {};
  std::string text = {};                   ///< For people; mostly empty unless the result is ok.
  text::Json more = text::Json::object();  ///< The fields that the verb adds to its JSON.
  bool is_partial = false;  ///< The cluster has applied the order, but a later step failed.
};

}  // namespace cairn::cli
