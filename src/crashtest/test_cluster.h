#pragma once
// Runs the cluster for one run of a crash test. It has one node, so that crash points are
// repeatable: other nodes might complete an interrupted write, and clients pick random endpoints.

#include <fstream>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "client/client.h"
#include "crashtest/call_log.h"
#include "dev/dev_nodes.h"
#include "dev/reserved_ports.h"

namespace cairn::crashtest {

class TestCluster {
 public:
  /// Requires: `log` outlives this object.
  explicit TestCluster(CallLog* log) : log_(log) {}
  /// Stops the node.
  ~TestCluster();

  /// Starts the cluster in `folder`, and exports its addresses to this process's environment. An
  /// `etcd_port` of 0 means a free port. Requires: the process has a single thread.
  Status Start(const std::string& folder, std::uint16_t etcd_port, int endpoints);
  /// Sends `plan` to the node, and logs the reported calls. Fails if the node is dead or hangs.
  Status Poll();

  /// kCopy saves the node's data, and kRestore puts that copy back.
  enum class DiskAction : std::uint8_t { kKeep, kCopy, kRestore };
  /// Kills the node, restarts it without any interception, and waits until it serves.
  Status CrashAndRestart(DiskAction action = DiskAction::kKeep);
  Status DisconnectClients();
  [[nodiscard]] Result<std::vector<api::LeaseState>> ListLeases();
  Status Revoke(api::LeaseId lease);
  /// Compacts the history so that no watch can resume from any existing revision.
  Status Compact(bool has_etcd_watch);
  /// Applies a write that the node has dropped, and logs its outcome.
  Status ApplyLate(const CallRecord& call);

  /// Returns a bit mask of the ports that had an open watch at the last poll.
  [[nodiscard]] std::uint32_t watch_ports() const { return watch_ports_; }

  Interception plan;  ///< Which calls the node must intercept, and how.

 private:
  Status StartNode();
  Status CheckNodeAlive();
  void WriteToNodeLog(const std::string& line);

  CallLog* const log_;
  dev::ReservedPorts ports_;
  std::mutex node_log_mutex_;
  std::ofstream node_log_;
  std::optional<dev::DevNodes> nodes_;
  std::optional<client::Client> client_;
  std::uint32_t watch_ports_ = 0;
};

}  // namespace cairn::crashtest
