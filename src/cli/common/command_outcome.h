#pragma once
// The outcome of an administrative command, which can be printed as text or as JSON.

#include <string>

#include "base/text/json.h"
#include "client/operation.h"

namespace cairn::cli {

struct CommandOutcome {
  client::OperationResult result = {};
  std::string text = {};  ///< Human-readable output; usually empty after an error.
  text::Json json_fields = text::Json::object();  ///< Added to the command's JSON output.
  std::string undone = {};  ///< What remains to do after a result that is ok; see FinishJob.
};

}  // namespace cairn::cli
