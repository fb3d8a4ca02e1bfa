#pragma once
// What an operator asks of a single node: its chain, a fault, or a reload of its keys.

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "client/client.h"

namespace cairn::client {

/// Polls the members until one has a wanted report or the timeout expires, and returns the reports of those
/// that answered last. If none answered, returns a node's refusal of this client, or else Unavailable.
Result<std::vector<NodeReport>> AwaitReports(
    Client& client, const std::function<bool(const api::StatusReport&)>& is_wanted);

/// Visits the blocks from..to of one node (0: the first that answers) in order; without `from`, from
/// the node's base; without `to`, up to its tip. `decided` is the last slot that the node knows as decided. Each part must
/// arrive within the timeout. Integrity if the blocks that the node sends are no chain.
/// Returns kCompacted if the node prunes a block before it is read.
Status ReadChain(Client& client, NodeId node, std::optional<Slot> from, std::optional<Slot> to,
                 const std::function<void(const Block& block, Slot decided)>& visit);

/// Sends a call, such as a fault (node/faults/stops.h), at most once. Returns the text of the reply.
Result<std::string> Command(Client& client, NodeId node, const api::CallBody& call);
/// Has the node read the keys and clients of its cluster file again.
Result<api::FaultDone> Reload(Client& client, NodeId node);
/// Sends failLink or fixLink to either end of the link.
Result<std::string> FaultLink(Client& client, api::FaultCall::Kind kind, NodeId a, NodeId b);
/// Ends the node's process at once. The node can't answer, so a missing answer means success.
Result<std::string> FailProcess(Client& client, NodeId node);

}  // namespace cairn::client
