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

/// Asks one node after the other in the background, until one says yes.
inline void KeepAsking(World* world, const AskAtNode& ask, std::optional<Situation> success,
                       Random dice, int tries = 10) {
  const auto done = std::make_shared<bool>(false);
  ask(AnyNodeOf(*world, dice), [=](const api::Answer& answer) {
    *done = answer.code == Code::kOk;
    if (*done && success) {
      world->Note(*success);
    }
  });
  const Micros pause = dice.Between(100'000, 600'000);
  world->At(world->now() + pause, [=] {
    if (!*done && tries > 1 && !world->healed()) {
      KeepAsking(world, ask, success, dice, tries - 1);
    }
  });
}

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
