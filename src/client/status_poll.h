#pragma once
// Collects the status reports of all nodes at once, for Client::StatusOfAll.

#include <optional>
#include <string>
#include <vector>

#include "client/link/loop.h"

namespace cairn::client {

/// A node's status report, or the reason why there is none.
struct NodeReport {
  NodeId node = 0;
  std::optional<api::StatusReport> report;
  std::string reason;  ///< Why there is no report.
  /// An error code if a different node replies at this address, or the node refuses this client.
  Code refused = Code::kOk;
  /// The node replies but has no status yet, because it is repairing its disk or waiting to join.
  bool is_starting = false;
};

/// Collects the reports as Client::StatusOfAll describes them. `timeout` applies to each of the two
/// rounds of calls.
void StartStatusPoll(Loop* loop, Micros timeout, bool with_others,
                     Callback<std::vector<NodeReport>> done);

}  // namespace cairn::client
