#pragma once
// The nodes of `cairn dev`: child processes, whose output is passed on line by line. No node outlives
// this process, however it ends.

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>

#include "common/status.h"
#include "config/cluster.h"

namespace cairn::cli {

class DevNodes {
 public:
  /// `print` gets the lines of a node, without their newlines, from many threads.
  DevNodes(config::Cluster cluster, std::uint16_t dev_port,
           std::function<void(NodeId, const std::string&)> print);
  ~DevNodes() { Stop(); }
  DevNodes(const DevNodes&) = delete;
  DevNodes& operator=(const DevNodes&) = delete;

  /// Stops all nodes for good, and waits for their ends.
  void Stop();
  /// Usage if there is no such node, or if it runs already.
  Status Start(NodeId node);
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
  void PassOn(NodeId node, int output);

  config::Cluster cluster_;
  std::string dev_port_;
  std::function<void(NodeId, const std::string&)> print_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::map<NodeId, Child> children_;
  std::size_t threads_ = 0;
  bool over_ = false;
};

}  // namespace cairn::cli
