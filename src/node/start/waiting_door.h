#pragma once
// StartupPort is the client port of a node that is waiting to join its cluster. Its own thread
// tells each client why the node is unavailable, so that `cairn status` can distinguish a waiting
// node from a dead one.

#include <atomic>
#include <memory>
#include <string>
#include <thread>

#include "config/cluster.h"
#include "node/door/door.h"

namespace cairn::start {

class WaitingDoor {
 public:
  /// Answers all calls with kUnavailable and `reason`. Returns the errors of NativePort::Open.
  static Result<std::unique_ptr<WaitingDoor>> Open(const config::Cluster& cluster, NodeId self,
                                                   std::string why);
  /// Closes the port before it returns.
  ~WaitingDoor();
  WaitingDoor(const WaitingDoor&) = delete;
  WaitingDoor& operator=(const WaitingDoor&) = delete;

 private:
  WaitingDoor(std::unique_ptr<door::Door> door, std::string why);
  void Serve();

  std::unique_ptr<door::Door> door_;
  const std::string why_;
  std::atomic<bool> closes_ = false;
  std::thread thread_;  // Must be last, because the thread uses the other members.
};

}  // namespace cairn::start
