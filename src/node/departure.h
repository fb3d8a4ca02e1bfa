#pragma once
// The last moments of a node that was told to stop:
//
//   1 it is not ready any more, and hands over if it leads; it serves all calls meanwhile
//   2 its doors send clients to the other nodes, and open calls end
//   3 it stays for a moment, so that the last replies leave
//
// Each step has a bound, so that the process ends within two seconds.

#include <cstdint>

#include "core/replica/replica.h"
#include "node/service/service.h"

namespace cairn::node {

class Departure {
 public:
  /// Owns neither.
  Departure(replica::Replica* replica, Service* service) : replica_(replica), service_(service) {}

  void Begin(Micros now);
  /// Call it after each turn.
  void Look(Micros now);
  [[nodiscard]] bool over() const { return step_ == Step::kOver; }

 private:
  enum class Step : std::uint8_t { kStaying, kHandingOver, kFinishing, kOver };

  replica::Replica* replica_;
  Service* service_;
  Step step_ = Step::kStaying;
  bool led_ = false;
  Micros began_ = 0;
  Micros busy_at_ = 0;  // when a call was last open
};

}  // namespace cairn::node
