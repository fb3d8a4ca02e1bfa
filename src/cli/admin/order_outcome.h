#pragma once
// The outcome of an admin's verb, which the command line and the client's console print in their own ways.

#include <string>

#include "base/text/json.h"
#include "client/operation.h"

namespace cairn::cli {

struct OrderOutcome {
  client::OperationResult result = {};
  std::string text = {};                   ///< For people; mostly empty unless the result is ok.
  text::Json more = text::Json::object();  ///< The fields that the verb adds to its JSON.
};

}  // namespace cairn::cli
