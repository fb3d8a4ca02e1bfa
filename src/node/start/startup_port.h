#pragma once
// StartupPort is the client port of a node that is waiting to join its cluster. Its own thread
// tells each client why the node is unavailable, so that `cairn status` can distinguish a waiting
// node from a dead one.

#include <atomic>
#include <memory>
#include <string>
#include <thread>

#include "config/cluster.h"
#include "node/ports/client_port.h"

namespace cairn::start {

class StartupPort {
 public:
  /// Answers all calls with kUnavailable and `reason`. Returns the errors of NativePort::Open.
  static Result<std::unique_ptr<StartupPort>> Open(const config::Cluster& cluster, NodeId self,
                                                   std::string reason);
  /// Closes the port before it returns.
  ~StartupPort();
  StartupPort(const StartupPort&) = delete;
  StartupPort& operator=(const StartupPort&) = delete;

 private:
  StartupPort(std::unique_ptr<ports::ClientPort> port, std::string reason);
  void Serve();

  std::unique_ptr<ports::ClientPort> port_;
  const std::string reason_;
  std::atomic<bool> is_closing_ = false;
  std::thread thread_;  // Must be last, because the thread uses the other members.
};

}  // namespace cairn::start
