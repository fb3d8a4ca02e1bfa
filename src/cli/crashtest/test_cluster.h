#pragma once
// The cluster of one run of a crash test. It has one node: in a larger cluster the other nodes might complete
// an interrupted write, and clients choose endpoints at random, so a point would not be repeatable.

#include <fstream>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "cli/crashtest/call_log.h"
#include "cli/dev/dev_nodes.h"
#include "cli/dev/held_ports.h"
#include "client/client.h"

namespace cairn::cli {

class TestCluster {
 public:
  /// Requires: `log` outlives this object.
  explicit TestCluster(CallLog* log) : log_(log) {}
  /// Stops the node.
  ~TestCluster();

  /// Starts the cluster in `folder`, and points this process's environment to it. `etcd_port`: 0 for a free port.
  /// Requires: no other thread.
  Status Start(const std::string& folder, std::uint16_t etcd_port, int endpoints);
  /// Sends `plan` to the node, and extends the log. Fails if the node has died.
  Status Poll();

  /// Kills the node, restarts it without any interception, and waits until it serves.
  Status Crash();
  Status CutClients();
  [[nodiscard]] Result<std::vector<api::LeaseState>> Leases();
  Status Revoke(api::LeaseId lease);
  /// Compacts the history so that no watch can resume from any present revision.
  Status Compact(bool has_etcd_watch);
  /// Applies a write that the node has dropped, and logs its outcome.
  Status ApplyLate(const CallRecord& call);

  /// Returns the bits of the ports at which a watch was open at the last poll.
  [[nodiscard]] std::uint32_t watch_ports() const { return watch_ports_; }

  crashtest::Interception plan;

 private:
  Status StartNode();
  Status CheckNodeRuns();
  void WriteToNodeLog(const std::string& line);

  CallLog* const log_;
  HeldPorts ports_;
  std::mutex node_log_mutex_;
  std::ofstream node_log_;
  std::optional<DevNodes> nodes_;
  std::optional<client::Client> client_;
  std::uint32_t watch_ports_ = 0;
};

}  // namespace cairn::cli
