#include "sim/tenant.h"

#include <algorithm>
#include <utility>

namespace cairn::sim {

struct Tenancy {
  api::LeaseId id = 0;
  std::uint32_t seconds = 0;
  Slot granted = 0;
  std::size_t era = 0;
};

namespace {

bool HasEnded(const World& world, const Tenancy& lease) {
  return world.era() == lease.era && std::ranges::any_of(world.ids(), [&](NodeId id) {
           return world.Up(id) && world.machine(id).applied() >= lease.granted &&
                  !world.machine(id).leases().Has(lease.id);
         });
}

}  // namespace

struct Tenant::State {
  World* world = nullptr;
  Random dice{0};
  Tenancy lease = {};
  Micros lives_until = 0;

  NodeId AnyNode() { return world->ids()[dice.Below(world->ids().size())]; }

  void Confirmed(const Tenancy& which, Micros asked) {
    const Micros until = asked + which.seconds * kSecond;
    if (which.id == lease.id) {
      lives_until = std::max(lives_until, until);
    }
    if (until <= world->now()) {
      return;
    }
    world->At(until - 1, [in = world, which] {
      if (HasEnded(*in, which)) {
        in->Fail("lease " + std::to_string(which.id) + " has ended before its confirmed time");
      }
    });
  }
};

Tenant::Tenant(World* world, std::uint64_t seed)
    : state_(std::make_shared<State>(State{world, Random(seed)})) {}

void Tenant::Run(Micros duration) {
  State& state = *state_;
  if (!Holds() || Ended()) {
    Grant(state.AnyNode(), static_cast<std::uint32_t>(state.dice.Between(1, 2)));
  } else {
    KeepAlive(state.AnyNode());
  }
  if (const Micros pause = state.dice.Between(kSecond / 10, 3 * kSecond / 2); pause < duration) {
    state.world->At(state.world->now() + pause,
                    [self = *this, left = duration - pause]() mutable { self.Run(left); });
  }
}

void Tenant::Grant(NodeId node, std::uint32_t seconds) {
  World& world = *state_->world;
  if (!world.Up(node)) {
    return;
  }
  const api::LeaseId id = state_->dice.Next() | api::LeaseId{1} << 40;
  const Request request{.client = id,
                        .sequence = 1,
                        .first_open = 1,
                        .session_base = world.replica(node).acceptor().log().decided(),
                        .op = Op::kLease,
                        .value = api::EncodeGrant({id, seconds})};
  world.Write(node, request,
              [state = state_, lease = Tenancy{id, seconds, 0, world.era()},
               asked = world.now()](const api::Answer& answer) {
                if (answer.code == Code::kOk) {
                  state->lease = lease;
                  state->lease.granted = answer.slot;
                  state->lives_until = 0;
                  state->Confirmed(state->lease, asked);
                }
              });
}

void Tenant::KeepAlive(NodeId node) {
  World& world = *state_->world;
  world.AskLease(
      node, {state_->lease.id, true},
      [state = state_, lease = state_->lease, asked = world.now()](const api::Answer& answer) {
        if (answer.code == Code::kOk && !api::DecodeLeases(answer.value).empty()) {
          state->world->Note(Situation::kLeaseKeptAlive);
          state->Confirmed(lease, asked);
        }
      });
}

bool Tenant::Holds() const {
  return state_->lease.id != 0 && state_->lease.era == state_->world->era();
}

bool Tenant::Ended() const { return HasEnded(*state_->world, state_->lease); }

Micros Tenant::lives_until() const { return state_->lives_until; }

std::optional<Micros> Tenant::TimeToLive(Micros limit) {
  World& world = *state_->world;
  const auto left = std::make_shared<std::optional<Micros>>();
  for (const Micros end = world.now() + limit; !*left && world.now() < end && !world.failure();) {
    for (const NodeId node : world.ids()) {
      world.AskLease(node, {state_->lease.id, false}, [left](const api::Answer& answer) {
        if (answer.code == Code::kOk && !*left) {
          const std::vector<api::LeaseState> found = api::DecodeLeases(answer.value);
          *left = found.empty() ? 0 : found.front().remaining;
        }
      });
    }
    world.RunUntil([&left] { return left->has_value(); }, kSecond / 5);
  }
  return *left;
}

namespace {

constexpr Micros kTerm = kSecond;
/// Longer than an election takes.
constexpr Micros kFallPause = 9 * kSecond / 10;

void Depose(World* world, NodeId leader, Fall fall) {
  const std::vector<NodeId>& ids = world->ids();
  switch (fall) {
    case Fall::kKill:
    case Fall::kWipe:
      if (fall == Fall::kKill || !world->LoseDisk(leader)) {
        world->Kill(leader);
      }
      break;
    case Fall::kPause:
      world->Pause(leader, kFallPause);
      break;
    case Fall::kCut:
      std::ranges::for_each(ids, [&](NodeId other) { world->CutBoth(leader, other); });
      break;
    case Fall::kTerminate:
      world->Terminate(leader, kSecond / 5);
      break;
    case Fall::kReelection:
      world->MakeStand(leader == ids.front() ? ids.back() : ids.front());
      break;
  }
}

void BringBack(World* world) {
  world->Heal();
  std::ranges::for_each(world->ids(), [world](NodeId id) { world->Start(id); });
}

/// The leader with the greatest ballot: a paused one may not know of its successor.
NodeId NewestLeader(const World& world) {
  NodeId newest = 0;
  for (const NodeId id : world.ids()) {
    if (world.Up(id) && world.replica(id).leading() &&
        (newest == 0 ||
         world.replica(id).leadership().ballot > world.replica(newest).leadership().ballot)) {
      newest = id;
    }
  }
  return newest;
}

}  // namespace

std::optional<std::string> EndsInTime(World* world, const Terms& terms) {
  constexpr std::uint32_t kSeconds = 4;
  Tenant tenant(world, world->random().Next());
  tenant.Grant(world->ids().front(), kSeconds);
  if (!world->RunUntil([&] { return tenant.Holds(); }, kSecond)) {
    return world->failure();  // There is no room for its session.
  }
  Micros latest = world->now() + kSeconds * kSecond + kSecond / 2;
  std::optional<std::string> breach;
  NodeId leader = 0;
  for (int elections = 0; !breach && !world->failure();) {
    const std::string after = " after " + std::to_string(elections) + " elections";
    if (world->RunUntil([&] { return tenant.Ended(); },
                        std::min(kTerm, latest - std::min(latest, world->now())))) {
      break;
    }
    if (world->now() >= latest) {
      breach = "a lease outlives its time and the time without a leader" + after;
      break;
    }
    // A terminated leader with a waiting write may stop only now. It must learn the ages again before the
    // next leader falls (L6).
    if (const NodeId last = std::exchange(leader, 0);
        !terms.returns_late && last != 0 && !world->Up(last)) {
      BringBack(world);
      continue;
    }
    ++elections;
    leader = NewestLeader(*world);
    const Micros fell = world->now();
    BringBack(world);
    if (leader != 0) {
      Depose(world, leader, terms.falls[world->random().Below(terms.falls.size())]);
    }
    world->RunUntil([&] { return NewestLeader(*world) != leader; }, kSecond);
    const Micros asked = world->now();
    const std::optional<Micros> left = tenant.TimeToLive(20 * kSecond);
    latest += world->now() - fell + kSecond / 4;
    if (!left) {
      breach = "no leader answers for leases within 20 s" + after;
    } else if (world->now() + *left < tenant.lives_until() || asked + *left > latest) {
      breach = "a leader says that a lease has " + std::to_string(*left) + " us left" + after;
    }
    if (!terms.returns_late) {
      BringBack(world);
    }
  }
  BringBack(world);
  return world->failure() ? world->failure() : breach;
}

}  // namespace cairn::sim
