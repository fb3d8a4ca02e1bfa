#pragma once
// Runs the nodes of `cairn dev` and `cairn crashtest` as child processes, and forwards their output
// line by line. No node outlives this process, even if it is killed.

#include <condition_variable>
#include <csignal>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "config/cluster.h"
#include "dev/dev_power.h"

namespace cairn::dev {

class DevNodes {
 public:
  /// `variables` are added to the nodes' environment, each as NAME=VALUE. `print` receives each
  /// line of a node's output without the newline, and is called from many threads. `power` is not
  /// owned; PowerOff needs it.
  DevNodes(std::string cluster_file, std::vector<std::string> variables,
           std::function<void(NodeId, const std::string&)> print, DevPower* power = nullptr);
  ~DevNodes() { (void)StopAll(); }
  DevNodes(const DevNodes&) = delete;
  DevNodes& operator=(const DevNodes&) = delete;

  /// Signals all nodes, and waits until they have exited. No node can be started afterwards.
  Status StopAll(int signal = SIGTERM);
  /// Starts the node. Returns kUsage if it is already running or is not in the cluster file.
  Status Start(NodeId node);
  /// Starts each node of the cluster file that is not running.
  Status StartStopped();
  /// Signals the node, and waits until it has exited. Returns false if it was not running.
  bool StopIfRunning(NodeId node, int signal);
  /// Like StopIfRunning, but returns kUsage if the node was not running or is not in the file.
  Status StopNode(NodeId node, int signal);
  /// Stops the node cleanly if it is running, and starts it. With 0, first stops all nodes of the
  /// cluster file, and then starts them.
  Status Restart(NodeId node);
  /// Returns the process id of each running node.
  [[nodiscard]] std::map<NodeId, int> RunningPids();
  /// Returns the nodes that have exited and were not restarted, each with its last line of output.
  [[nodiscard]] std::map<NodeId, std::string> ExitedNodes();
  /// Sends a line to the node's console (server_console.h). Returns kUsage if it is not running.
  Status WriteToConsole(NodeId node, const std::string& line);
  /// Kills the node, flips a bit in its ledger, and restarts it. Returns a message that names the
  /// damaged byte, or kDenied if the cluster does not allow faults.
  Result<std::string> Damage(NodeId node);
  /// Kills the nodes at once, or all if `nodes` is empty, and discards what they have not synced.
  /// Returns a line for each node, or kDenied if the cluster does not allow faults.
  Result<std::string> PowerOff(std::vector<NodeId> nodes);

 private:
  struct Child {
    int pid = 0;  // 0: not running; -1: starting.
    int input = -1;
  };
  /// Forks the node, and waits until it exits. Each node needs its own thread, because
  /// PR_SET_PDEATHSIG fires when the forking thread exits.
  void Run(NodeId node, const std::string& journal);
  /// Fails if one of these nodes, which have exited, has reported an error.
  Status CheckStopped(const std::vector<NodeId>& nodes);
  /// Passes each line to `print_` until the end of the output, and returns the last line.
  std::string ForwardOutput(NodeId node, int output);
  /// Reads the current cluster file. Returns kUsage if it lacks the node.
  [[nodiscard]] Result<config::Cluster> LoadFileWithNode(NodeId node) const;

  const std::string cluster_file_;
  std::vector<std::string> variables_;
  std::function<void(NodeId, const std::string&)> print_;
  DevPower* const power_;
  std::mutex power_mutex_;  // No node starts during a power cut. Lock this before mutex_.
  std::mutex mutex_;
  std::condition_variable changed_;
  std::map<NodeId, Child> children_;
  std::map<NodeId, std::string> exited_;
  std::map<NodeId, int> wait_status_;  // Of each node's last process.
  std::size_t thread_count_ = 0;
  bool is_stopping_ = false;
};

}  // namespace cairn::dev
