#include "sim/plan.h"

#include <algorithm>

#include "base/common/check.h"
#include "sim/changes.h"
#include "sim/prunes.h"
#include "sim/upgrades.h"

namespace cairn::sim {
namespace {

using FaultKind = Fault::Kind;
constexpr std::uint64_t kPlansAHardship = 16;

ClusterVersion AnyOldVersion(Random& random) {
  return random.Chance(0.5)
             ? kFirstVersion
             : static_cast<ClusterVersion>(random.Between(kSecondVersion, kFloorVersion - 1));
}

Release AnyOldRelease(Random& random) {
  return random.Chance(0.25) ? Release::kVersion4 : Release::kPrevious;
}

/// Applies one fault to one world, with its own random numbers.
class Striker {
 public:
  Striker(World* world, Restores* restores, std::uint64_t dice)
      : world_(world), restores_(restores), dice_(dice) {}

  void Strike(FaultKind kind) {
    switch (kind) {
      case FaultKind::kKillAny:
        return world_->Kill(Any());
      case FaultKind::kKillLeader:
        return world_->Kill(LeaderOrAny());
      case FaultKind::kKillAll:
        std::ranges::for_each(world_->ids(), [&](NodeId id) { world_->Kill(id); });
        return;
      case FaultKind::kKillBeforeCommit:
      case FaultKind::kKillAfterCommit:
        return world_->KillAtNextCommit(Any(), kind == FaultKind::kKillBeforeCommit);
      case FaultKind::kPauseAny:
        return world_->Pause(Any(), dice_.Between(10'000, 2 * kSecond));
      case FaultKind::kPauseLeader:
        return world_->Pause(LeaderOrAny(), dice_.Between(100'000, 700'000));
      case FaultKind::kCutOneWay:
        return world_->Cut(Any(), Any());
      case FaultKind::kCutBothWays:
        return world_->CutBoth(Any(), Any());
      case FaultKind::kCutOffLeader:
        return CutOffSome(LeaderOrAny());
      case FaultKind::kPartition:
        return Partition();
      case FaultKind::kHeal:
        return world_->Heal();
      case FaultKind::kLoseDisk:
        world_->LoseDisk(Any());
        return;
      case FaultKind::kRotBlock:
        world_->RotBlock(Any(), dice_.Next());
        return;
      case FaultKind::kRotAndRestart:
        return world_->RotAndRestart(Any(), dice_.Next());
      case FaultKind::kRollingRestart:
        return RollingRestart();
      case FaultKind::kLongDown:
        return world_->KillFor(Any(), dice_.Between(1, 4) * kSecond);
      case FaultKind::kClockJump:
        return WrongClock();
      case FaultKind::kSlowDisk:
        return SlowDisk();
      case FaultKind::kDelayWriters:
        return DelayWriters();
      case FaultKind::kChokeLinks:
        return ChokeLinks();
      case FaultKind::kStand:
        return world_->MakeStand(Any());
      case FaultKind::kDuel:
        return Duel();
      case FaultKind::kFullDisks:
        return FillDisks();
      case FaultKind::kLie:
        return Lie();
      case FaultKind::kHandOver:
        return HandOver();
      case FaultKind::kTerminate:
        return Terminate();
      case FaultKind::kSpoilState:
        world_->SpoilState(Any());
        return;
      default:
        return Operate(kind);
    }
  }

  /// Starts some of the dead nodes again.
  void Revive() {
    for (const NodeId id : world_->ids()) {
      if (!world_->Up(id) && dice_.Chance(0.4)) {
        world_->Start(id);
      }
    }
  }

 private:
  void DelayWriters() {
    for (std::uint64_t i = dice_.Between(1, 3); i > 0; --i) {
      const NodeId id = LeaderOrAny();
      const Micros duration = dice_.Between(10'000, kSecond);
      dice_.Chance(0.8) ? world_->DelayStateWriter(id, duration)
                        : world_->DelayLedgerFlush(id, duration);
    }
  }

  /// Chokes a node's port or single directions for a while. Most blocks have only some hundred bytes.
  void ChokeLinks() {
    const std::size_t bytes = dice_.Between(replica::ApproximateSize(paxos::Heartbeat{}), 600);
    if (dice_.Chance(0.6)) {
      world_->ChokePort(dice_.Chance(0.6) ? LeaderOrAny() : Any(), bytes);
    }
    for (std::uint64_t i = dice_.Below(4); i > 0; --i) {
      const NodeId from = dice_.Chance(0.6) ? LeaderOrAny() : Any();
      world_->Choke(from, Any(), bytes);
    }
    world_->FaultAt(world_->now() + dice_.Between(kSecond, 6 * kSecond),
                    [world = world_] { world->RepairChokedLinks(); });
  }

  /// The steps of an operator.
  void Operate(FaultKind kind) {
    switch (kind) {
      case FaultKind::kNewProgram:
        return ReplaceProgram(world_, Release::kPresent, dice_.Next());
      case FaultKind::kOldProgram:
        return TakeProgramBack();
      case FaultKind::kUpgrade:
        return TryUpgrade(world_, dice_.Next());
      case FaultKind::kBackUp:
        return restores_->BackUp(dice_.Next());
      case FaultKind::kRestore:
        return restores_->Restore(dice_.Next());
      case FaultKind::kRetain:
        return TryRetain(world_, dice_.Next());
      case FaultKind::kPrune:
        return TryPrune(world_, dice_.Next());
      case FaultKind::kPruneWithoutOne:
        return PruneWithoutOne();
      case FaultKind::kCompact:
        return TryCompact(world_, dice_.Next());
      case FaultKind::kChangeMembers:
        return TryChange(world_, dice_.Next());
      default:
        CAIRN_CHECK(false, "each kind of fault has a case");
    }
  }

  NodeId Any() { return world_->ids()[dice_.Below(world_->ids().size())]; }
  NodeId LeaderOrAny() {
    const NodeId any = Any();
    const NodeId leader = world_->Leader();
    return leader == 0 ? any : leader;
  }

  /// The node loses some of its links, in one or both directions.
  void CutOffSome(NodeId id) {
    const bool both = dice_.Chance(0.5);
    for (const NodeId other : world_->ids()) {
      if (dice_.Chance(0.6)) {
        world_->Cut(id, other);
        if (both) {
          world_->Cut(other, id);
        }
      }
    }
  }

  /// Splits the nodes into two groups that hear only themselves.
  void Partition() {
    std::vector<NodeId> left;
    for (const NodeId id : world_->ids()) {
      if (dice_.Chance(0.5)) {
        left.push_back(id);
      }
    }
    for (const NodeId a : left) {
      for (const NodeId b : world_->ids()) {
        if (std::ranges::find(left, b) == left.end()) {
          world_->CutBoth(a, b);
        }
      }
    }
  }

  /// Several nodes stand for election repeatedly, while the old leader still sends.
  void Duel() {
    for (std::uint64_t i = dice_.Between(2, 12); i > 0; --i) {
      world_->FaultAt(world_->now() + dice_.Below(200'000),
                      [world = world_, id = Any()] { world->MakeStand(id); });
    }
  }

  /// Sometimes the leader's disk stalls for longer than the others wait.
  void WrongClock() {
    const NodeId node = LeaderOrAny();
    const Micros seconds = dice_.Between(0, 7200);
    if (dice_.Chance(0.4)) {
      return world_->JumpClock(Any(), seconds * kSecond);
    }
    world_->BreakClock(node, dice_.Chance(0.8), seconds * 1000);
  }

  void SlowDisk() {
    if (dice_.Chance(0.2)) {
      return world_->SlowDisk(LeaderOrAny(), dice_.Between(kSecond, 2 * kSecond), 100'000);
    }
    world_->SlowDisk(Any(), dice_.Between(50'000, 400'000), dice_.Between(1, 2) * kSecond);
  }

  /// Fills one disk, or several at about the same time.
  void FillDisks() {
    for (std::uint64_t i = dice_.Between(1, world_->ids().size()); i > 0; --i) {
      // Sometimes there is no reserve, or a small one.
      const std::size_t reserve = dice_.Chance(0.5) ? 1 << 20 : dice_.Below(1'000);
      world_->FillDisk(Any(), dice_.Between(200'000, 2 * kSecond), reserve);
    }
  }

  /// Sends a false message; an election and a restart follow, which must not suffer from it.
  void Lie() {
    world_->LieNext(dice_.Next());
    world_->FaultAt(world_->now() + dice_.Below(300'000),
                    [world = world_, id = Any()] { world->MakeStand(id); });
    world_->FaultAt(world_->now() + dice_.Between(300'000, 600'000),
                    [world = world_, id = Any()] { world->KillFor(id, 100'000); });
  }

  /// The others prune while one node is cut off. It may have undecided blocks, or a lost one.
  void PruneWithoutOne() {
    const NodeId id = dice_.Chance(0.6) ? LeaderOrAny() : Any();
    std::ranges::for_each(world_->ids(), [&](NodeId other) { world_->CutBoth(id, other); });
    if (dice_.Chance(0.5)) {
      world_->FaultAt(world_->now() + dice_.Below(400'000),
                      [world = world_, id, dice = dice_.Next()] {
                        if (world->RotBlock(id, dice)) {
                          world->KillFor(id, 50'000);
                        }
                      });
    }
    TryPrune(world_, dice_.Next());
    world_->At(world_->now() + dice_.Between(kSecond, 2 * kSecond),
               [world = world_] { world->Heal(); });
  }

  void TakeProgramBack() {
    const Release release = AnyOldRelease(dice_);
    ReplaceProgram(world_, release, dice_.Next());
  }

  void HandOver() {
    const NodeId at = Any();
    world_->Manage(at, {.node = Any()}, [](const api::Answer& /*answer*/) {});
  }

  void Terminate() {
    const NodeId id = dice_.Chance(0.7) ? LeaderOrAny() : Any();
    world_->Terminate(id, dice_.Between(10'000, 500'000));
  }

  void RollingRestart() {
    Micros at = world_->now();
    for (const NodeId id : world_->ids()) {
      world_->FaultAt(at, [world = world_, id] { world->KillFor(id, 150'000); });
      at += 300'000;
    }
  }

  World* world_;
  Restores* restores_;
  Random dice_;
};

WorldOptions OptionsOf(std::uint64_t seed, Random& random) {
  WorldOptions options;
  options.seed = seed;
  options.nodes = random.Chance(0.7) ? (random.Chance(0.5) ? 3 : 5) : random.Between(1, 9);
  if (random.Chance(0.5)) {
    options.loss = random.Chance(0.5) ? 0.01 : 0.1;
    options.duplication = 0.05;
  }
  options.delay_max = random.Chance(0.3) ? random.Between(20'000, 120'000) : 1'000;
  options.straggling = random.Chance(0.3) ? 0.03 : 0;
  options.sync_max = random.Chance(0.3) ? 20'000 : 500;
  // Small limits are reached more often.
  options.recent_blocks = random.Chance(0.5) ? 3 : 256;
  options.catch_up_blocks = random.Chance(0.5) ? 2 : 1024;
  options.block_requests = random.Chance(0.5) ? 2 : 4096;
  options.slots_in_flight = random.Between(1, 6);
  options.max_sessions = random.Chance(0.3) ? random.Between(1, 4) : 1000;
  options.session_rest = random.Below(300'000);
  return options;
}

/// In some plans work takes time. Uses its own random numbers.
void DrawLabour(Plan* plan) {
  Random random(plan->seed * 15'485'863 + 11);
  if (random.Chance(0.15)) {
    plan->world.labour.slowness = random.Between(1, 8);
    plan->questions = random.Chance(0.5) ? 8'192 : 0;
  }
}

/// In some plans leaders hand over, mostly right before another fault. Uses its own random numbers.
void DrawHandovers(Plan* plan) {
  Random random(plan->seed * 32'452'843 + 5);
  const std::size_t others = random.Chance(0.4) ? plan->faults.size() : 0;
  for (std::size_t i = 0; i < others; ++i) {
    if (random.Chance(0.3)) {
      const Micros ahead = random.Below(random.Chance(0.7) ? 10'000 : 200'000);
      const Micros at = plan->faults[i].at - std::min(plan->faults[i].at, ahead);
      const FaultKind kind = random.Chance(0.7) ? FaultKind::kHandOver : FaultKind::kTerminate;
      plan->faults.push_back({plan->faults.size(), kind, at, random.Next()});
    }
  }
}

/// Adds a step of the operator between two times, in hundredths of the plan's duration.
void AddStep(Plan* plan, FaultKind kind, std::uint64_t from, std::uint64_t to, Random& random) {
  const Micros at = random.Between(plan->duration * from / 100, plan->duration * to / 100);
  plan->faults.push_back({plan->faults.size(), kind, at, random.Next()});
}

/// In some plans Apply pauses after a few keys. Uses its own random numbers, like the next two.
void DrawPauses(Plan* plan) {
  Random random(plan->seed * 86'028'121 + 19);
  if (random.Chance(0.5)) {
    plan->world.keys_a_turn = random.Between(1, 4);
    plan->world.piece_keys = random.Between(1, 5);
    plan->bulk = random.Chance(0.7);
  }
}

/// Some plans begin below the floor, and replace the nodes' releases during or after the faults.
void DrawVersions(Plan* plan) {
  Random random(plan->seed * 49'979'687 + 13);
  if (random.Chance(0.02) && !plan->hardship) {
    plan->world.old_nodes = ~0U;
    plan->world.old_version = kFirstVersion;
    plan->world.max_sessions = 1000;
    plan->ending = Plan::Ending::kOutgrown;
    plan->world.keys_a_turn *= 64;  // It deletes 4,097 keys, and a turn may take 7 ms.
  } else if (random.Chance(0.08)) {
    plan->world.old_nodes = ~0U;
    plan->world.old_version = AnyOldVersion(random);
    plan->ending = Plan::Ending::kUpgradedOnFullDisks;
  } else if (random.Chance(0.35)) {
    plan->world.old_nodes = random.Chance(0.7) ? ~0U : static_cast<std::uint32_t>(random.Next());
    plan->world.old_release = AnyOldRelease(random);
    plan->world.old_version = AnyOldVersion(random);
    plan->ending = random.Chance(0.5) ? Plan::Ending::kUpgraded : Plan::Ending::kAsItIs;
    for (std::uint64_t i = random.Below(2 * plan->world.nodes + 1); i > 0; --i) {
      AddStep(plan, random.Chance(0.7) ? FaultKind::kNewProgram : FaultKind::kOldProgram, 0, 99,
              random);
    }
    for (std::uint64_t i = random.Below(4); i > 0; --i) {
      AddStep(plan, FaultKind::kUpgrade, 0, 90, random);
    }
  }
}

/// Some plans lose the cluster, up to three times.
void DrawRestores(Plan* plan) {
  Random random(plan->seed * 67'867'967 + 17);
  if (plan->ending == Plan::Ending::kOutgrown || !random.Chance(0.25)) {
    return;
  }
  AddStep(plan, FaultKind::kBackUp, 0, 30, random);
  for (std::uint64_t i = random.Below(4); i > 0; --i) {
    AddStep(plan, FaultKind::kBackUp, 10, 80, random);
  }
  for (std::uint64_t i = random.Chance(0.5) ? 1 : random.Between(2, 3); i > 0; --i) {
    AddStep(plan, FaultKind::kRestore, 30, 90, random);
  }
}

/// In some plans admins prune, more blocks and parts rot, and a state may go wrong. Uses its own random
/// numbers.
void DrawPruning(Plan* plan) {
  Random random(plan->seed * 122'949'823 + 23);
  // A replay of a long chain would take most of the run.
  plan->world.state_survives = plan->hardship ? 1 : random.Chance(0.5) ? 0.7 : 0;
  plan->prunes = random.Chance(0.4);
  if (!plan->prunes) {
    return;
  }
  plan->world.padding = random.Chance(0.6) ? 0 : random.Between(1, random.Chance(0.1) ? 20 : 3);
  plan->world.checkpoint_bytes = random.Between(200, 8'000);
  plan->world.live_bytes = random.Below(random.Chance(0.5) ? 1'000 : 50'000);
  plan->world.base_patience = random.Chance(0.5) ? 30 * kSecond : random.Below(500'000);
  plan->world.comparison_interval = (plan->seed % 2 == 0 && !plan->hardship ? 2 : 600) * kSecond;
  const auto add = [&](FaultKind kind, std::uint64_t times, std::uint64_t from, std::uint64_t to) {
    for (; times > 0; --times) {
      AddStep(plan, kind, from, to, random);
    }
  };
  if (plan->world.old_nodes != 0 && plan->ending != Plan::Ending::kOutgrown) {
    add(FaultKind::kUpgrade, 1, 0, 20);
  }
  add(FaultKind::kRetain, random.Chance(0.8) ? 1 : 0, 0, 20);
  add(FaultKind::kRetain, random.Below(3), 10, 99);
  add(FaultKind::kPrune, random.Below(6), 0, 99);
  add(FaultKind::kPruneWithoutOne, random.Below(3), 5, 80);
  if (std::ranges::count(plan->faults, FaultKind::kRestore, &Fault::kind) > 0) {
    add(FaultKind::kPrune, 1, 0, 10);
    add(FaultKind::kBackUp, 2, 15, 60);
  }
  add(FaultKind::kCompact, random.Below(12), 0, 99);
  add(FaultKind::kSpoilState, random.Chance(0.3) ? 2 : 0, 5, 99);
  add(FaultKind::kRotBlock, random.Below(3), 10, 99);
  add(FaultKind::kLoseDisk, random.Below(2), 10, 99);
  add(FaultKind::kLongDown, random.Below(2), 10, 70);
}

/// In some plans nodes can't start without their peers. Uses its own random numbers.
void DrawDamagedStarts(Plan* plan) {
  Random random(plan->seed * 198'491'317 + 41);
  for (std::uint64_t i = random.Chance(0.3) ? random.Between(1, 3) : 0; i > 0; --i) {
    AddStep(plan, FaultKind::kRotAndRestart, 10, 99, random);
  }
  plan->all_start_damaged = random.Chance(0.15);
}

/// In some plans RocksDB's background work falls behind. Uses its own random numbers.
void DrawDelayedWriters(Plan* plan) {
  Random random(plan->seed * 217'645'199 + 43);
  if (!random.Chance(0.25)) {
    return;
  }
  if (!plan->hardship) {
    plan->world.max_unapplied_bytes = random.Between(1, 20'000);
  }
  for (std::uint64_t i = random.Between(1, 8); i > 0; --i) {
    AddStep(plan, FaultKind::kDelayWriters, 0, 80, random);
  }
}

/// In some plans links carry heartbeats but no blocks. Nodes then notice that sooner than real ones, because the
/// faults last only seconds. Uses its own random numbers.
void DrawChokedLinks(Plan* plan) {
  Random random(plan->seed * 236'887'691 + 47);
  plan->chokes_links = !plan->hardship && random.Chance(0.2);
  if (!plan->chokes_links) {
    return;
  }
  plan->world.stuck_after = random.Between(kSecond / 2, 2 * kSecond);
  for (std::uint64_t i = random.Between(1, 3); i > 0; --i) {
    AddStep(plan, FaultKind::kChokeLinks, 0, 70, random);
  }
}

/// In some plans the members change. These begin with few nodes and have no hardship, which pays for the
/// changes. Uses its own random numbers.
void DrawChanges(Plan* plan) {
  Random random(plan->seed * 141'650'939 + 31);
  if (plan->hardship || plan->ending == Plan::Ending::kOutgrown || !random.Chance(0.4)) {
    return;
  }
  plan->changes_members = true;
  plan->world.nodes = random.Chance(0.5) ? 3 : random.Between(1, 5);
  plan->world.spares = random.Between(1, plan->world.nodes < 4 ? 3 : 2);
  plan->world.link_keys = random.Chance(0.5);
  for (Fault& fault : plan->faults) {
    // A wrong state is found only while the others are a quorum.
    fault.kind = fault.kind == FaultKind::kSpoilState ? FaultKind::kHeal : fault.kind;
  }
  if (plan->world.old_nodes != 0) {
    plan->ending = Plan::Ending::kUpgraded;
    AddStep(plan, FaultKind::kUpgrade, 0, 15, random);
  }
  for (std::uint64_t i = random.Between(2, 9); i > 0; --i) {
    AddStep(plan, FaultKind::kChangeMembers, 0, 95, random);
  }
  for (std::uint64_t i = random.Below(3); i > 0; --i) {
    AddStep(plan, FaultKind::kLoseDisk, 10, 99, random);
  }
}

/// Draws one hardship of each kind. Uses its own random numbers.
Hardship HardshipOf(std::uint64_t seed) {
  Random random(seed * 104'729 + 3);
  // Round trip: up to 0.4 s, of which half is jitter.
  const Micros way = random.Chance(0.5) ? 500 : random.Between(5'000, 100'000);
  Hardship hardship{.delay_min = way, .delay_max = 2 * way};
  if (random.Chance(0.03)) {
    hardship.bandwidth = 1'200'000;  // rare, because such a run copies gigabytes
  } else if (random.Chance(0.5)) {
    hardship.stalls = 0.1;
  } else {
    hardship.hold_max = random.Between(20'000, 300'000);
  }
  return hardship;
}

}  // namespace

std::string Plan::Arguments() const {
  const Plan whole = PlanOf(seed);
  std::string text = "--seed " + std::to_string(seed);
  if (world.nodes != whole.world.nodes) {
    text += " --nodes " + std::to_string(world.nodes);
  }
  if (clients != whole.clients) {
    text += " --clients " + std::to_string(clients);
  }
  if (world.loss != whole.world.loss) {
    text += " --lossless";
  }
  if (faults.size() != whole.faults.size()) {
    text += " --faults ";
    for (std::size_t i = 0; i < faults.size(); ++i) {
      text += (i == 0 ? "" : ",") + std::to_string(faults[i].number);
    }
    text += faults.empty() ? "none" : "";
  }
  return text;
}

Plan PlanOf(std::uint64_t seed) {
  Random random(seed * 7919 + 1);
  Plan plan;
  plan.seed = seed;
  plan.world = OptionsOf(seed, random);
  plan.clients = random.Between(1, 6);
  plan.real_clients = seed % 4 == 0;
  plan.ops = seed % 4 < 2;
  plan.careless = plan.ops && Random(seed * 275'604'541 + 90).Chance(0.6);
  plan.lose_ledgers = seed % 8 == 3;
  plan.duration = random.Between(2 * kSecond, 8 * kSecond);
  const Micros pace = random.Chance(0.3) ? 100'000 : 600'000;
  for (Micros at = random.Between(10'000, pace); at < plan.duration;
       at += random.Between(10'000, pace)) {
    const auto kind =
        static_cast<FaultKind>(random.Below(static_cast<std::uint64_t>(FaultKind::kCount)));
    // Faults that hit all nodes are expensive: most of such a run is spent on recovery.
    const bool rare = kind == FaultKind::kKillAll || kind == FaultKind::kRollingRestart;
    plan.faults.push_back({plan.faults.size(), rare && random.Chance(0.7) ? FaultKind::kHeal : kind,
                           at, random.Next()});
  }
  if (seed % kPlansAHardship == 0) {
    plan.hardship = HardshipOf(seed);
    if (plan.world.nodes == 2) {
      // A third retry makes an outage (core/paxos/timeouts.h), which takes the majority from two nodes.
      plan.hardship->most_retries = 2;
    }
    plan.world.max_sessions = 1000;  // or its clients would be refused for lack of room
  }
  DrawLabour(&plan);
  DrawPauses(&plan);
  DrawVersions(&plan);
  DrawRestores(&plan);
  DrawHandovers(&plan);
  DrawPruning(&plan);
  DrawChanges(&plan);
  DrawDamagedStarts(&plan);
  DrawDelayedWriters(&plan);
  DrawChokedLinks(&plan);
  return plan;
}

void Strike(World* world, Restores* restores, const Fault& fault) {
  Striker striker(world, restores, fault.dice);
  striker.Strike(fault.kind);
  if (fault.kind < FaultKind::kNewProgram) {
    striker.Revive();
  }
}

}  // namespace cairn::sim
