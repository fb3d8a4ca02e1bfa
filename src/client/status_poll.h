#pragma once
// Collects the status reports of all nodes at once, for Client::StatusOfAll.

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/link/exchange.h"

namespace cairn::client {

/// The status report of a node, or why there is none.
struct NodeReport {
  NodeId node = 0;
  std::optional<api::StatusReport> report;
  std::string reason;  ///< Why there is no report.
  /// Not kOk: another node than the intended one answers there, or the node refuses this client.
  Code refused = Code::kOk;
  /// The node answers, but has no status yet: it repairs its disk, or waits to join.
  bool is_starting = false;
};

class StatusPoll {
 public:
  /// The pointers are not owned. `timeout` bounds each of the two rounds of calls.
  StatusPoll(Micros timeout, const Environment* environment, Links* links, ClusterView* view)
      : timeout_(timeout), environment_(environment), links_(links), view_(view) {}

  /// Returns the reports as Client::StatusOfAll describes them.
  std::vector<NodeReport> Run(bool with_others);

 private:
  /// `awaits_others` false: once a node has reported, only members are waited for.
  std::vector<NodeReport> Collect(const std::vector<NodeId>& ids, bool awaits_others);
  /// Asks the members that have no report yet, and others at their second address if that may be better.
  void Complete(std::map<NodeId, NodeReport>* reports);

  Micros timeout_;
  const Environment* environment_;
  Links* links_;
  ClusterView* view_;
};

}  // namespace cairn::client
