#pragma once
// The cluster of one run of a crash test, and the log of its clients' calls. It has one node: in a larger
// cluster the other nodes might complete an interrupted write, so a point would not be repeatable.

#include <array>
#include <fstream>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_set>
#include <vector>

#include "cli/crashtest/crash_points.h"
#include "cli/dev/dev_nodes.h"
#include "cli/dev/held_ports.h"
#include "client/client.h"

namespace cairn::cli {

class TestCluster {
 public:
  /// Stops the node.
  ~TestCluster();

  /// Starts the cluster in `folder`, and points this process's environment to it. `etcd_port`: 0 for a free port.
  /// Requires: no other thread.
  Status Start(const std::string& folder, std::uint16_t etcd_port);
  /// Sends `plan` to the node, and extends the log. Fails if the node has died.
  Status Poll();

  /// Kills the node, restarts it without any interception, and waits until it serves.
  Status Crash();
  Status CutClients();
  [[nodiscard]] Result<std::vector<api::LeaseState>> Leases();
  Status Revoke(api::LeaseId lease);
  /// Compacts the history so that no watch can resume from any present revision.
  Status Compact();

  /// Forgets the calls so far. `is_logging`: whether the log takes further calls.
  void ResetLog(bool is_logging);
  void AddNote(std::string text);
  [[nodiscard]] std::vector<LoggedCall>& calls() { return calls_; }
  /// The index of the call at the breakpoint, once the command has made it.
  [[nodiscard]] std::optional<std::size_t> breakpoint() const { return breakpoint_; }
  [[nodiscard]] bool has_watch() const { return has_watch_; }

  api::Interception plan;
  bool is_marked = false;  ///< Copied to each new call.

 private:
  Status StartNode();
  Status CheckNodeRuns();
  void WriteToNodeLog(const std::string& line);
  void Log(api::CallRecord record);

  HeldPorts ports_;
  std::mutex node_log_mutex_;
  std::ofstream node_log_;
  std::optional<DevNodes> nodes_;
  std::optional<client::Client> client_;
  bool is_logging_ = false;
  std::vector<LoggedCall> calls_;
  std::array<std::uint32_t, 4> counts_{};            // By api::CallKind.
  std::map<std::uint64_t, std::size_t> open_calls_;  // From a record's id to its index in `calls_`.
  std::unordered_set<std::uint64_t> requests_;
  std::uint64_t last_id_ = 0;
  std::optional<std::size_t> breakpoint_;
  bool has_watch_ = false;
};

}  // namespace cairn::cli
