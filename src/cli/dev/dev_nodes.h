#pragma once
// The nodes of `cairn dev`: child processes, whose output is passed on line by line. No node outlives
// this process, however it ends.

#include <condition_variable>
#include <csignal>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "config/cluster.h"

namespace cairn::cli {

class DevNodes {
 public:
  /// `variables` are added to the nodes' environment, each as NAME=VALUE.
  /// `print` gets the lines of a node, without their newlines, from many threads.
  DevNodes(std::string cluster_file, std::vector<std::string> variables,
           std::function<void(NodeId, const std::string&)> print);
  ~DevNodes() { Stop(); }
  DevNodes(const DevNodes&) = delete;
  DevNodes& operator=(const DevNodes&) = delete;

  /// Stops all nodes for good, and waits for their ends.
  void Stop(int signal = SIGTERM);
  /// Usage if the cluster file has no such node, or if it runs already.
  Status Start(NodeId node);
  /// Sends the signal to the node and waits for its end. False if it did not run.
  bool End(NodeId node, int signal);
  /// Like End, but Usage if the cluster file has no such node, or if it did not run.
  Status EndRunning(NodeId node, int signal);
  /// Stops the node cleanly if it runs, and starts it. With 0, stops all nodes of the cluster file first, and
  /// then starts them.
  Status Restart(NodeId node);
  /// Returns the process id of each running node.
  [[nodiscard]] std::map<NodeId, int> Running();
  /// The nodes that were started and do not run any more, each with the last line that it has printed.
  [[nodiscard]] std::map<NodeId, std::string> Ended();
  /// Types a line at the node's own console (server_console.h). Usage if it does not run.
  Status Type(NodeId node, const std::string& line);
  /// Flips a bit in the node's ledger, as an old disk does: the node is killed before, and started
  /// again. Returns a sentence that says where.
  Result<std::string> Damage(NodeId node);

 private:
  struct Child {
    int pid = 0;  // 0: it does not run
    int input = -1;
  };
  /// Runs the node to its end, in a thread of its own: the kernel ties the child's life to the
  /// thread that has made it.
  void Run(NodeId node);
  /// Returns the last line.
  std::string PassOn(NodeId node, int output);
  /// The cluster file as it is now. Usage if it lacks the node.
  [[nodiscard]] Result<config::Cluster> FileWith(NodeId node) const;

  const std::string cluster_file_;
  std::vector<std::string> variables_;
  std::function<void(NodeId, const std::string&)> print_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::map<NodeId, Child> children_;
  std::map<NodeId, std::string> ended_;
  std::size_t threads_ = 0;
  bool over_ = false;
};

}  // namespace cairn::cli
