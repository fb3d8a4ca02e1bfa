#pragma once
// Sends a call to one specific node. exchange.h has the calls that any node can serve.

#include "client/link/loop.h"
#include "client/options.h"

namespace cairn::client {

struct DirectReply {
  /// If the node does not reply: kUnknownOutcome after sending a call without `repeat`, otherwise
  /// kUnavailable.
  Result<api::ReplyBody> reply;
  /// The node does not have the key that this client expects, so the call was not sent.
  bool has_other_key = false;
};

/// Sends the call, which must stay valid until `done`, and waits up to `options.timeout` for its
/// reply. Resends it only if `repeat` is set.
void StartDirectCall(Loop* loop, Link* link, const api::CallBody* call, bool repeat,
                     const Options& options, Callback<DirectReply> done);

}  // namespace cairn::client
