#pragma once
// Carries requests such as "kill 3" from other commands to a running `cairn dev`, over the Unix
// socket dev.sock in its folder. Only the same user may connect. Each connection carries one
// request and one reply.

#include <functional>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::dev {

/// Stops all nodes and `cairn dev` itself. There is no reply; the connection closes at the exit.
inline constexpr char kDevStopRequest[] = "stop";
/// The reply is the result of DevStatusJson (dev_setup.h).
inline constexpr char kDevStatusRequest[] = "status";
/// Takes a list of nodes, or kAllDevNodes, because the nodes must lose power at the same instant.
inline constexpr char kDevPowerOffRequest[] = "power-off";
inline constexpr char kAllDevNodes[] = "all";

/// Listens until the process exits, and calls `handler` on a new thread for each request.
/// Requires: this process has claimed the folder (config/running_dev.h).
Status StartDevControlServer(
    const std::string& folder,
    std::function<Result<std::string>(const std::string& request)> handler);
void RemoveDevSocket(const std::string& folder);

/// Returns the reply. Returns kUnavailable if no `cairn dev` is running in the folder, kDenied if
/// it belongs to another user, and kUnknownOutcome if no reply arrives.
Result<std::string> SendDevRequest(const std::string& folder, const std::string& request);

/// Calls `run` with "COMMAND N" for each node, or with the bare command if `nodes` is empty.
/// Returns the replies joined by newlines, or all errors. Stops at the first error, except that
/// `kill`, `stop` and `start` continue past a node that is already in that state or does not exist.
Result<std::string> RunForEachNode(
    const std::string& command, const std::vector<NodeId>& nodes,
    const std::function<Result<std::string>(const std::string& request)>& run);

}  // namespace cairn::dev
