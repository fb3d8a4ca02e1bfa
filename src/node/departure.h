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

class Departure {
 public:
  /// The pointers are not owned.
  Departure(replica::Replica* replica, Service* service) : replica_(replica), service_(service) {}

  void Begin(Micros now);
  /// Advances the shutdown. Call it after each turn.
  void Look(Micros now);
  [[nodiscard]] bool over() const { return step_ == Step::kOver; }

 private:
  enum class Step : std::uint8_t { kStaying, kHandingOver, kFinishing, kOver };

  replica::Replica* replica_;
  Service* service_;
  Step step_ = Step::kStaying;
  bool led_ = false;
  Micros began_ = 0;
  Micros busy_at_ = 0;  // When a call was last open.
};

}  // namespace cairn::node
