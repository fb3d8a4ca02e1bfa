#pragma once
// Defines what a client command needs while it runs, and how it reports its result. Each command is
// a function that takes an Invocation, prints its result and returns its exit code.

#include <string>

#include "cli/common/command_outcome.h"
#include "cli/common/streams.h"
#include "cli/render/render.h"
#include "client/client.h"

namespace cairn::cli {

struct Invocation {
  client::Client* client;
  Streams streams;
  bool json;
  NodeId node = 0;  ///< The node that the user has named, and that `client` asks first; 0: none.
};

/// Reads standard input to its end; `description` names it in errors. Fails if the input can't be
/// read or exceeds kMaxValueBytes. The caller must then send nothing.
[[nodiscard]] Result<std::string> ReadInput(const Invocation& command,
                                            const std::string& description);
/// Prints the result as JSON, or else the error or, on success, `note`. Returns the exit code.
int ReportResult(const Invocation& command, const Asked& request,
                 const client::OperationResult& result, const std::string& note);
/// Prints the outcome as JSON, or else its text and its error. Returns the exit code.
int ReportAdminOutcome(const Invocation& command, const std::string& name,
                       const CommandOutcome& outcome);
/// Prints why the command `op` can't be executed. Returns the exit code.
inline int Reject(const Invocation& command, const std::string& op, const Status& error) {
  return ReportError(command.streams, command.json, op, error);
}

}  // namespace cairn::cli
