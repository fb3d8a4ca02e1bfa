#pragma once
// The outcome of an administrative command, which can be printed as text or as JSON.

#include <string>

#include "base/text/json.h"
#include "client/operation.h"

namespace cairn::cli {

/// The exit code of a command that changed the cluster and then failed.
inline constexpr int kExitApplied = 8;

struct CommandOutcome {
  client::OperationResult result = {};
  std::string text = {};  ///< Human-readable output; usually empty after an error.
  text::Json json_fields = text::Json::object();  ///< Added to the command's JSON output.
  bool is_partial = false;  ///< The cluster applied the request, but a later step failed.
};

}  // namespace cairn::cli
