// Calls of admins, and a node that is told to stop.

#include <utility>

#include "sim/world.h"

namespace cairn::sim {
namespace {

// As in node/graceful_shutdown.cc.
constexpr Micros kDepartureTime = 900'000;
constexpr Micros kDepartureLook = 5'000;

}  // namespace

bool World::Manage(NodeId id, const api::ManageCall& call, OnAnswer on_answer) {
  return Ask(id, call, std::move(on_answer));
}

void World::Terminate(NodeId id, Micros down_for) {
  if (!Up(id)) {
    return;
  }
  nodes_.at(id).terminates = true;
  Trace("terminate " + std::to_string(id));
  Happen(id, [](replica::Replica& replica) { replica.Leave(); });
  AwaitDeparture(id, now_ + kDepartureTime, down_for);
}

void World::AwaitDeparture(NodeId id, Micros until, Micros down_for) {
  At(now_ + kDepartureLook, [this, id, until, down_for, was = life(id)] {
    if (!Up(id) || life(id) != was) {
      return;
    }
    if (now_ >= until || (replica(id).HasLeft() && replica(id).Queue().empty())) {
      KillFor(id, down_for);
    } else {
      AwaitDeparture(id, until, down_for);
    }
  });
}

}  // namespace cairn::sim
