#pragma once
// Calls that an operator repeats at any node until they are settled.

#include <algorithm>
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

/// Repeats a wait that has failed, if nodes have made up for many blocks meanwhile. Some plans fetch two
/// blocks in a round trip, so no fixed time suffices for a long chain.
inline bool RepeatWhileCatchingUp(const World& world, const std::function<bool()>& wait) {
  constexpr Slot kManyBlocks = 100;
  const auto lag = [&world] {
    Slot sum = 0;
    for (const NodeId id : world.ids()) {
      sum += world.decided() - std::min(world.decided(), world.disk(id).head().decided);
    }
    return sum;
  };
  for (Slot before = lag(); !wait(); before = lag()) {
    if (world.failure() || lag() + kManyBlocks > before) {
      return false;
    }
  }
  return true;
}

/// World::RunUntil, but the limit begins anew while nodes catch up.
inline bool AwaitCatchingUp(World* world, const std::function<bool()>& done, Micros limit) {
  return RepeatWhileCatchingUp(*world, [&] { return world->RunUntil(done, limit); });
}

/// Asks any node until an answer settles the call, for 30 s and while nodes catch up.
inline std::optional<api::Answer> Insist(World* world, const AskAtNode& ask,
                                         const std::function<bool(Code)>& settles) {
  const auto settled = std::make_shared<std::optional<api::Answer>>();
  const auto take = [settled, settles](const api::Answer& answer) {
    if (settles(answer.code)) {
      *settled = answer;
    }
  };
  RepeatWhileCatchingUp(*world, [&] {
    for (int tries = 0; tries < 60 && !*settled && !world->failure(); ++tries) {
      ask(AnyNodeOf(*world, world->random()), take);
      world->RunUntil([&] { return settled->has_value(); }, kSecond / 2);
    }
    return settled->has_value();
  });
  return *settled;
}

}  // namespace cairn::sim
