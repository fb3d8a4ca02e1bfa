#pragma once
// The client port of a node that has no data directory yet. A thread of its own tells each client why the node
// serves nothing, so that `cairn status` can tell a waiting node from a dead one.

#include <atomic>
#include <memory>
#include <string>
#include <thread>

#include "config/cluster.h"
#include "node/door/door.h"

namespace cairn::start {

class WaitingDoor {
 public:
  /// Answers all calls with kUnavailable and `why`. Errors: those of ClientDoor::Open.
  static Result<std::unique_ptr<WaitingDoor>> Open(const config::Cluster& cluster, NodeId self,
                                                   std::string why);
  /// The port is closed on return.
  ~WaitingDoor();
  WaitingDoor(const WaitingDoor&) = delete;
  WaitingDoor& operator=(const WaitingDoor&) = delete;

 private:
  WaitingDoor(std::unique_ptr<door::Door> door, std::string why);
  void Serve();

  std::unique_ptr<door::Door> door_;
  const std::string why_;
  std::atomic<bool> closes_ = false;
  std::thread thread_;  // Last: it uses the rest.
};

}  // namespace cairn::start
