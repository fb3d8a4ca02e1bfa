#pragma once
// Administrative calls to single nodes: reading the chain, injecting faults, and reloading keys.

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "client/client.h"

namespace cairn::client {

/// Polls the members until a report satisfies `is_wanted` or the timeout expires, and returns the
/// reports of the last round. If there are none, returns a node's refusal, or else kUnavailable.
Result<std::vector<NodeReport>> AwaitReports(
    Client& client, const std::function<bool(const api::StatusReport&)>& is_wanted);

/// Visits the blocks `from` (default: the base) to `to` (default: the tip) of a node, in order.
/// Node 0 means any node that replies. `decided` is the last slot that the node knows as decided.
/// The timeout applies to each batch of blocks. Returns kIntegrity if the blocks don't form a
/// chain, and kCompacted if the node prunes a block before it is read.
Status ReadChain(Client& client, NodeId node, std::optional<Slot> from, std::optional<Slot> to,
                 const std::function<void(const Block& block, Slot decided)>& visit);

/// Returns true if reporting the `later` error would say "not applied" about a command of which an
/// earlier step may have taken effect.
[[nodiscard]] constexpr bool HidesUnknownOutcome(Code earlier, Code later) {
  return earlier == Code::kUnknownOutcome && later == Code::kUnavailable;
}

/// Sends a call, such as an api::FaultCall, at most once. Returns the reply's text, or
/// kUnknownOutcome if the reply is lost.
Result<std::string> SendAdminCall(Client& client, NodeId node, const api::CallBody& call);
/// Makes the node reload the keys and clients of its cluster file.
Result<api::FaultDone> Reload(Client& client, NodeId node);
/// Sends failLink or fixLink to `a`, or to `b` if `a` does not answer.
Result<std::string> SendLinkFault(Client& client, api::FaultCall::Kind kind, NodeId a, NodeId b);
/// Kills the node's process. The node can't reply, so a closed connection counts as success.
Result<std::string> FailProcess(Client& client, NodeId node);

}  // namespace cairn::client
