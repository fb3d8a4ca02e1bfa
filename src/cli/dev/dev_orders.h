#pragma once
// Orders such as "kill 3" from another command to a running `cairn dev`. They cross the Unix socket dev.sock
// in its folder, which only its user may open. A connection has one order and one answer.

#include <functional>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::cli {

/// The order to stop all nodes and `cairn dev` itself. It gets no answer but the end of that process.
inline constexpr char kStopAll[] = "stop";
/// The order whose answer is DevStatusJson (dev_site.h).
inline constexpr char kDevStatus[] = "status";

/// From now until the process ends, calls `obey` for each order, in a thread of its own. Requires: this
/// process has claimed the folder (config/running_dev.h).
Status TakeDevOrders(const std::string& folder,
                     std::function<Result<std::string>(const std::string& order)> obey);
/// Removes the socket.
void EndDevOrders(const std::string& folder);

/// Returns the answer. Unavailable if no `cairn dev` runs in the folder.
Result<std::string> SendDevOrder(const std::string& folder, const std::string& order);

/// Calls `run` with "COMMAND N" for each node, or with the command alone if there are no nodes. Returns the
/// answers, joined by newlines, or all errors. `kill`, `stop` and `start` continue after a node that is already in that
/// state or does not exist. Any other error ends the series.
Result<std::string> OrderEachNode(
    const std::string& command, const std::vector<NodeId>& nodes,
    const std::function<Result<std::string>(const std::string& order)>& run);

}  // namespace cairn::cli
