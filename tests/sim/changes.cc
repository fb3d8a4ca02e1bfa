#include "sim/changes.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "sim/describe.h"
#include "sim/insist.h"

namespace cairn::sim {
namespace {

using OrderKind = api::ManageCall::Kind;
using Afterwards = std::function<void()>;

constexpr Micros kWaitForATable = 200'000;

/// 0 if `fits` is true for none.
NodeId AnyThat(const World& world, Random& dice, const std::function<bool(NodeId)>& fits) {
  std::vector<NodeId> ids = world.all_ids();
  std::erase_if(ids, std::not_fn(fits));
  return ids.empty() ? 0 : ids[dice.Below(ids.size())];
}

/// Sends the call for as long as it means the same machine and era. `then` follows its first success.
void Order(World* world, const api::ManageCall& call, Random dice, const Afterwards& then = {}) {
  const auto is_meant = [=, machines = world->machines(call.node), era = world->era()] {
    return world->machines(call.node) == machines && world->era() == era && !world->healed();
  };
  const auto ask = [=, is_over = std::make_shared<bool>(!then)](NodeId at, World::OnAnswer take) {
    if (!is_meant() || (call.kind == OrderKind::kRemove && !world->MayRemove(call.node))) {
      return false;
    }
    return world->ChangeMembers(at, call, [=, done = std::move(take)](const api::Answer& answer) {
      done(answer);
      if (answer.code == Code::kOk && !std::exchange(*is_over, true)) {
        world->At(world->now(), [=] {
          if (is_meant()) {
            then();
          }
        });
      }
    });
  };
  KeepAsking(world, ask, std::nullopt, dice);
}

void KillAllFor(World* world, Random& dice) {
  for (const NodeId id : world->ids()) {
    world->KillFor(id, dice.Below(200'000));
  }
}

void OrderRemoval(World* world, NodeId node, Random dice) {
  const auto switch_off = [=]() mutable {
    if (dice.Chance(0.7) && world->SwitchOff(node) && dice.Chance(0.3)) {
      KillAllFor(world, dice);  // The others must not miss it.
    }
  };
  Order(world, OrderFor(*world, OrderKind::kRemove, node), Random(dice.Next()), switch_off);
}

/// With `replaced`, that node is removed once the new one votes.
void OrderAddition(World* world, NodeId node, NodeId replaced, Random dice) {
  api::ManageCall call = OrderFor(*world, OrderKind::kAdd, node);
  call.learner = dice.Chance(0.3);
  if (dice.Chance(0.9)) {  // Else it never comes.
    world->SwitchOn(node);
  }
  const auto promote = [=]() mutable {
    const Afterwards remove = [=] { OrderRemoval(world, replaced, dice); };
    Order(world, OrderFor(*world, OrderKind::kPromote, node), Random(dice.Next()),
          replaced != 0 ? remove : Afterwards());
  };
  Order(world, call, Random(dice.Next()), replaced != 0 ? Afterwards(promote) : Afterwards());
}

/// The leader loses its links to some nodes for a while.
void CutOffAWhile(World* world, NodeId leader, Random& dice) {
  for (const NodeId other : world->ids()) {
    if (dice.Chance(0.7)) {
      world->CutBoth(leader, other);
      world->At(world->now() + dice.Between(100'000, kSecond),
                [=] { world->MendBoth(leader, other); });
    }
  }
}

void Ambush(World* world, NodeId leader, Random dice) {
  const std::uint64_t how = dice.Below(6);
  if (how == 0) {
    KillAllFor(world, dice);
  } else if (how == 1) {
    world->KillFor(leader, dice.Below(kSecond));
  } else if (how == 2) {
    world->LoseDisk(dice.Chance(0.6) ? leader : AnyNodeOf(*world, dice));
  } else if (how == 3) {
    world->KillFor(AnyNodeOf(*world, dice), dice.Below(kSecond));
  } else {
    CutOffAWhile(world, leader, dice);
    world->MakeStand(AnyNodeOf(*world, dice));
  }
}

std::optional<std::string> InsistOn(World* world, OrderKind kind, NodeId node, const char* verb) {
  const auto last = std::make_shared<std::string>("no answer");
  const auto ask = [&, call = OrderFor(*world, kind, node)](NodeId at, World::OnAnswer take) {
    return world->ChangeMembers(at, call,
                                [last, done = std::move(take)](const api::Answer& answer) {
                                  *last = answer.message;
                                  done(answer);
                                });
  };
  if (Insist(world, ask, [](Code code) { return code == Code::kOk; })) {
    return std::nullopt;
  }
  return world->failure().value_or("R12: all is healed, and " + NodeInWords(node) + " is not " +
                                   verb + " within 30 s: " + *last);
}

std::optional<std::string> AwaitMembers(World* world) {
  if (AwaitCatchingUp(
          world, [world] { return world->Converged() && world->Leader() != 0; }, 20 * kSecond)) {
    return std::nullopt;
  }
  return world->failure().value_or("R12: the members do not come to one chain within 20 s");
}

/// The node becomes a voter, or is switched off.
std::optional<std::string> SettleNode(World* world, NodeId node) {
  const bool is_on = std::ranges::count(world->ids(), node) > 0;
  if (!world->IsMember(node)) {
    return !is_on || world->SwitchOff(node)
               ? std::nullopt
               : std::optional<std::string>("R12: a change is open, and nobody has ordered it");
  }
  if (world->roll().voters().contains(node)) {
    return std::nullopt;
  }
  return is_on && world->random().Chance(0.5)
             ? InsistOn(world, OrderKind::kPromote, node, "promoted")
             : Retire(world, node);
}

}  // namespace

api::ManageCall OrderFor(const World& world, OrderKind kind, NodeId node) {
  api::ManageCall call{.kind = kind, .node = node};
  if (kind == OrderKind::kAdd || kind == OrderKind::kRemove) {
    call.slot = world.decided();
  }
  if (kind == OrderKind::kAdd || kind == OrderKind::kUpdate) {
    call.address = world.AddressOf(node);
  }
  return call;
}

void TryChange(World* world, std::uint64_t dice) {
  if (world->healed()) {
    return;
  }
  // Once block 2 is decided, a quorum durably knows that the cluster has formed.
  if (world->roll().table().empty() || world->decided() < 2) {
    return world->At(world->now() + kWaitForATable, [=] { TryChange(world, dice); });
  }
  Random random(dice);
  const NodeId free = AnyThat(
      *world, random, [world](NodeId id) { return std::ranges::count(world->ids(), id) == 0; });
  const NodeId any = AnyThat(*world, random, [world](NodeId id) { return world->IsMember(id); });
  const NodeId learner = AnyThat(*world, random, [world](NodeId id) {
    return world->IsMember(id) && !world->roll().voters().contains(id);
  });
  const NodeId leaves = world->Leader() != 0 && random.Chance(0.3) ? world->Leader() : any;
  const std::uint64_t what = random.Below(10);
  if (what < 5 && free != 0) {
    OrderAddition(world, free, what < 2 ? leaves : 0, random);
  } else if (what < 7 && learner != 0) {
    api::ManageCall call = OrderFor(*world, OrderKind::kPromote, learner);
    call.if_ready = random.Chance(0.3);
    Order(world, call, random);
  } else if (what == 9 && world->AddressOf(any).key == LinkKey{}) {
    // With keys, a late update could retire the key of the next machine with this id.
    api::ManageCall call = OrderFor(*world, OrderKind::kUpdate, any);
    call.address.http_port = static_cast<std::uint16_t>(6000 + 100 * any + random.Below(100));
    Order(world, call, random);
  } else {
    OrderRemoval(world, leaves, random);
  }
}

void AmbushChanges(World* world, std::uint64_t dice) {
  world->OnProposal([world, shared = std::make_shared<Random>(dice)](NodeId leader) {
    Random& random = *shared;
    if (random.Chance(0.4)) {
      // Up to the record that closes the change.
      const Micros later = random.Below(random.Chance(0.6) ? 3'000 : 150'000);
      world->FaultAt(world->now() + later,
                     [=, own = Random(random.Next())] { Ambush(world, leader, own); });
    }
  });
}

std::optional<std::string> AddVoter(World* world, NodeId node) {
  world->RenewKeyIfOff(node);
  world->SwitchOn(node);
  if (auto breach = InsistOn(world, OrderKind::kAdd, node, "added")) {
    return breach;
  }
  return InsistOn(world, OrderKind::kPromote, node, "promoted");
}

std::optional<std::string> Retire(World* world, NodeId node) {
  if (auto breach = InsistOn(world, OrderKind::kRemove, node, "removed")) {
    return breach;
  }
  if (!world->SwitchOff(node)) {
    return "R12: the removal of " + NodeInWords(node) + " is acknowledged, and it is still needed";
  }
  return std::nullopt;
}

std::optional<std::string> FinishChanges(World* world) {
  if (world->roll().table().empty()) {
    return std::nullopt;
  }
  world->RestartAllInSilence();
  if (auto breach = AwaitMembers(world)) {
    return breach;
  }
  for (const NodeId node : world->all_ids()) {
    if (auto breach = SettleNode(world, node)) {
      return breach;
    }
  }
  const NodeId free =
      AnyThat(*world, world->random(), [world](NodeId id) { return !world->IsMember(id); });
  std::optional<std::string> breach = free != 0 ? AddVoter(world, free) : std::nullopt;
  if (const NodeId leader = world->Leader(); !breach && leader != 0 && world->ids().size() > 1) {
    breach = Retire(world, leader);
    world->Note(Situation::kLeaderRemoved);
  }
  return breach ? breach : AwaitMembers(world);
}

}  // namespace cairn::sim
