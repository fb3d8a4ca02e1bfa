#pragma once
// What a one-shot verb works with after its arguments are parsed. Each verb is a function that takes an
// invocation, prints its result and returns its exit code.

#include <string>

#include "cli/admin/order_outcome.h"
#include "cli/render/render.h"
#include "cli/streams.h"
#include "client/client.h"

namespace cairn::cli {

struct Invocation {
  client::Client* client;
  Streams streams;
  bool json;
};

/// Reads `what` from standard input to its end, up to the limit of a value. If the result is not
/// ok, nothing may be sent.
[[nodiscard]] Result<std::string> ReadInput(const Invocation& verb, const std::string& what);
/// Prints the result as JSON; else the error, or `note` after a success. Returns the exit code.
int Finish(const Invocation& verb, const Asked& asked, const client::OperationResult& result,
           const std::string& note);
/// Prints the outcome as JSON; else its text, and its error. Returns the exit code.
int FinishOrder(const Invocation& verb, const std::string& name, const OrderOutcome& outcome);
/// Returns the exit code of a command that writes. If the write was `applied` and the command has failed all
/// the same, warns against a retry and returns 8, so that no script writes twice.
[[nodiscard]] int AfterWrite(const Streams& streams, bool applied, int exit_code);
/// Prints why the verb `op` can't be executed. Returns the exit code.
inline int Reject(const Invocation& verb, const std::string& op, const Status& why) {
  return Refuse(verb.streams, verb.json, op, why);
}

}  // namespace cairn::cli
