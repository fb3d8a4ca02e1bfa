#pragma once
// Collects the status reports of all nodes at once, for Client::StatusOfAll.

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/link/exchange.h"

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

class StatusPoll {
 public:
  /// The pointers are not owned. `timeout` applies to each of the two rounds of calls.
  StatusPoll(Micros timeout, const Environment* environment, Links* links, ClusterView* view)
      : timeout_(timeout), environment_(environment), links_(links), view_(view) {}

  /// Returns the reports as Client::StatusOfAll describes them.
  std::vector<NodeReport> Run(bool with_others);

 private:
  /// Unless `awaits_others` is set, waits only for members once any node has reported.
  std::vector<NodeReport> Collect(const std::vector<NodeId>& ids, bool awaits_others);
  /// Polls new or moved members, and tries the alternative address of those that failed to report
  /// or reported from an outdated address.
  void PollRemaining(std::map<NodeId, NodeReport>* reports);

  Micros timeout_;
  const Environment* environment_;
  Links* links_;
  ClusterView* view_;
};

}  // namespace cairn::client
