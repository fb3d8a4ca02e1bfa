#pragma once
// Shuts a node down gracefully. Timeouts ensure that the process exits within two seconds.
//
//   1. The node reports that it is not ready, and hands over if it leads. It still serves calls.
//   2. Its ports redirect clients to other nodes, and the open calls finish.
//   3. It waits briefly, so that the last replies are sent.

#include <cstdint>

#include "core/replica/replica.h"
#include "node/service/service.h"

namespace cairn::node {

class GracefulShutdown {
 public:
  /// The pointers are not owned.
  GracefulShutdown(replica::Replica* replica, Service* service)
      : replica_(replica), service_(service) {}

  void Begin(Micros now);
  /// Advances the shutdown. Call it after each turn.
  void Poll(Micros now);
  [[nodiscard]] bool is_done() const { return step_ == Step::kDone; }

 private:
  enum class Step : std::uint8_t { kRunning, kHandingOver, kDraining, kDone };

  replica::Replica* replica_;
  Service* service_;
  Step step_ = Step::kRunning;
  bool was_leader_ = false;
  Micros start_time_ = 0;
  Micros busy_at_ = 0;  // When a call was last open.
};

}  // namespace cairn::node
