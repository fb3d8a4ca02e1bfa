#pragma once
// Calls that an operator repeats at any node until they are settled.

#include <functional>
#include <memory>
#include <optional>

#include "sim/world.h"

namespace cairn::sim {

inline NodeId AnyNodeOf(const World& world, Random& random) {
  return world.ids()[random.Below(world.ids().size())];
}

using AskAtNode = std::function<bool(NodeId, World::OnAnswer)>;

/// Asks any node until an answer settles the call, for 30 s at most.
inline std::optional<api::Answer> Insist(World* world, const AskAtNode& ask,
                                         const std::function<bool(Code)>& settles) {
  const auto settled = std::make_shared<std::optional<api::Answer>>();
  const auto take = [settled, settles](const api::Answer& answer) {
    if (settles(answer.code)) {
      *settled = answer;
    }
  };
  for (int tries = 0; tries < 60 && !*settled && !world->failure(); ++tries) {
    ask(AnyNodeOf(*world, world->random()), take);
    world->RunUntil([&] { return settled->has_value(); }, kSecond / 2);
  }
  return *settled;
}

}  // namespace cairn::sim
