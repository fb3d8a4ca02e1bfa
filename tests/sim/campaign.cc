#include "sim/campaign.h"

#include <algorithm>
#include <memory>
#include <set>
#include <vector>

#include "core/chain/ed25519.h"
#include "sim/answer_check.h"
#include "sim/careless_client.h"
#include "sim/changes.h"
#include "sim/client.h"
#include "sim/damaged_starts.h"
#include "sim/doors.h"
#include "sim/full_disks.h"
#include "sim/history.h"
#include "sim/insist.h"
#include "sim/judge.h"
#include "sim/load.h"
#include "sim/lost_ledgers.h"
#include "sim/op_client.h"
#include "sim/proofs.h"
#include "sim/prunes.h"
#include "sim/questions.h"
#include "sim/readiness.h"
#include "sim/real_client.h"
#include "sim/restores.h"
#include "sim/revocations.h"
#include "sim/tenant.h"
#include "sim/upgrades.h"
#include "sim/world.h"
#include "sim/wrong_states.h"

namespace cairn::sim {
namespace {

using Clients = std::vector<std::unique_ptr<Worker>>;

std::set<Replay::Name> RefusedOf(const Clients& clients) {
  std::set<Replay::Name> refused;
  for (const auto& client : clients) {
    refused.insert(client->refused().begin(), client->refused().end());
  }
  return refused;
}

/// Returns the world's failure if there is one, else `what`.
std::optional<std::string> Late(const World& world, const std::string& what) {
  return world.failure() ? world.failure() : what;
}

/// What each node believes of the voters and their keys. No message shows that.
void TraceMembers(const World& world, std::ostream& trace) {
  for (const NodeId id : world.ids()) {
    if (!world.Up(id)) {
      continue;
    }
    const replica::Replica& replica = world.replica(id);
    std::string line =
        "node " + std::to_string(id) + (replica.IsVoter() ? " votes" : " has no vote");
    for (const SignerList& list : replica.heads().signer_lists()) {
      line += "; signers of slot " + std::to_string(list.last_slot) + ":";
      for (const auto& [node, signer] : list.signers) {
        line += " " + std::to_string(node) + "=" + std::to_string(signer.key.bytes[0]);
      }
    }
    for (const auto& head : replica.heads().kept_heads()) {
      line += "; kept head " + std::to_string(head.size);
    }
    trace << line << "; waits for: " << replica.ReportMembers().waits << '\n';
  }
}

/// Checks that the clients get answers again: some for each of them.
bool Serves(World& world, const Clients& clients) {
  const auto acknowledged = [&] {
    std::uint64_t sum = 0;
    for (const auto& client : clients) {
      sum += client->acknowledged();
    }
    return sum;
  };
  const std::uint64_t enough = acknowledged() + clients.size() + 1;
  return world.RunUntil([&] { return acknowledged() >= enough; }, 20 * kSecond);
}

/// Stops the clients and checks that all nodes converge to one chain.
bool Settles(World& world, const Clients& clients) {
  for (const auto& client : clients) {
    client->Stop();
  }
  const auto idle = [](const auto& client) { return client->idle(); };
  return AwaitCatchingUp(
      &world, [&] { return std::ranges::all_of(clients, idle) && world.Converged(); },
      20 * kSecond);
}

/// The chain names a newcomer's key before it readmits it. A twin from a lost era takes that key
/// along when it stops, so the cluster tolerates no further loss until it names the voter's again.
bool RegainsKeys(World& world) {
  const auto has_own_keys = [&](NodeId id) {
    if (!world.Up(id)) {
      return true;
    }
    const SignerList& list = world.machine(id).signers();
    return world.replica(id).heads().stored_size() > list.last_slot &&
           std::ranges::all_of(list.signers, [&](const auto& each) {
             return !world.Up(each.first) ||
                    each.second.key == chain::DerivePublicKey(world.disk(each.first).seed());
           });
  };
  return world.era() == 0 ||
         world.RunUntil(
             [&] { return world.Converged() && std::ranges::all_of(world.ids(), has_own_keys); },
             20 * kSecond);
}

/// R8: the others replace a leader whose blocks do not arrive, and all reports end once its links are repaired.
std::optional<std::string> ReplaceChokedLeader(World& world, const Clients& clients) {
  const NodeId choked = world.Leader();
  if (choked == 0 || world.roll().voters().size() < 3) {
    return std::nullopt;
  }
  world.ChokePort(choked, replica::ApproximateSize(paxos::Heartbeat{}));
  std::ranges::for_each(clients, [](const auto& client) { client->Resume(); });
  const Slot decided = world.decided();
  const auto is_replaced = [&] {
    return world.decided() > decided && world.Leader() != 0 && world.Leader() != choked;
  };
  if (!world.RunUntil(is_replaced, 30 * kSecond)) {
    return Late(world, "R8: a leader whose blocks do not arrive is not replaced within 30 s");
  }
  world.Note(Situation::kChokedLeaderReplaced);
  world.RepairChokedLinks();
  const auto is_sound = [&](NodeId id) {
    return !world.Up(id) || world.replica(id).Report().stuck.Peers().empty();
  };
  if (!world.RunUntil([&] { return std::ranges::all_of(world.ids(), is_sound); }, 20 * kSecond) ||
      !Settles(world, clients)) {
    return Late(world, "R8: the nodes do not recover within 20 s after a link was repaired");
  }
  return std::nullopt;
}

/// Heals everything, then waits for progress and for one chain everywhere (R8).
std::optional<std::string> HealAndSettle(World& world, Doors& doors, const Clients& clients,
                                         const Plan& plan) {
  const Plan::Ending ending = plan.ending;
  world.EndAllFaults();
  doors.OpenAll();
  if (!Serves(world, clients)) {
    return Late(world, "R8: no progress within 20 s after everything was healed");
  }
  const bool on_full_disks = ending == Plan::Ending::kUpgradedOnFullDisks;
  if (auto breach = ending == Plan::Ending::kUpgraded || on_full_disks
                        ? FinishUpgrade(&world, on_full_disks)
                        : std::nullopt) {
    return breach;
  }
  if (!Settles(world, clients)) {
    return Late(world, "R8: the nodes do not come to one chain within 20 s");
  }
  if (auto breach =
          ending == Plan::Ending::kOutgrown ? OutgrowFirstVersion(&world) : std::nullopt) {
    return breach;
  }
  if (auto breach = plan.changes_members ? FinishChanges(&world) : std::nullopt) {
    return breach;
  }
  if (!RegainsKeys(world)) {
    return Late(world, "R7: the chain does not name the keys of the voters within 20 s");
  }
  if (auto breach = plan.chokes_links ? ReplaceChokedLeader(world, clients) : std::nullopt) {
    return breach;
  }
  const bool prunes = plan.prunes && world.machine(world.ids().front()).version() >= kThirdVersion;
  return prunes ? FinishPruning(&world, world.random().Chance(0.3)) : std::nullopt;
}

/// The majorities that are tried alone: one, or if `each` is set, each one of a small cluster.
std::vector<std::vector<NodeId>> MajoritiesToTry(World& world, bool each) {
  std::vector<std::vector<NodeId>> majorities;
  const std::vector<NodeId>& ids = world.ids();
  for (std::uint32_t mask = 0; mask < 1U << ids.size(); ++mask) {
    std::vector<NodeId> chosen;
    for (std::size_t i = 0; i < ids.size(); ++i) {
      if ((mask >> i & 1U) != 0) {
        chosen.push_back(ids[i]);
      }
    }
    if (chosen.size() == QuorumOf(ids.size())) {
      majorities.push_back(std::move(chosen));
    }
  }
  if (!each || majorities.size() > 3) {
    majorities = {majorities[world.random().Below(majorities.size())]};
  }
  return majorities;
}

/// What all nodes know once they have settled, a bare majority still knows after all have crashed:
/// it elects a leader, serves and proves, and the other nodes rejoin it.
std::optional<std::string> CrashAllAndStartAMajority(World& world, const Clients& clients,
                                                     Prover& prover, bool each) {
  for (const std::vector<NodeId>& majority : MajoritiesToTry(world, each)) {
    std::ranges::for_each(world.ids(), [&](NodeId id) { world.Kill(id); });
    std::ranges::for_each(majority, [&](NodeId id) { world.Start(id); });
    std::ranges::for_each(clients, [](const auto& client) { client->Resume(); });
    if (!Serves(world, clients)) {
      return Late(world, "R8: a bare majority does not serve within 20 s after a crash of all");
    }
    std::ranges::for_each(clients, [](const auto& client) { client->Stop(); });
    if (auto breach = prover.AllProve()) {
      return breach;
    }
    std::ranges::for_each(world.ids(), [&](NodeId id) { world.Start(id); });
    if (!Settles(world, clients)) {
      return Late(world, "R8: the nodes do not come back to one chain after a crash of all");
    }
  }
  return std::nullopt;
}

/// Whether the plan meets what EndsInTime requires, once its faults have ended.
bool SuitsLateLeases(const Plan& plan, const World& world) {
  const WorldOptions& options = plan.world;
  return world.ids().size() >= 3 && options.delay_max <= 1'000 && options.sync_max <= 1'000 &&
         options.straggling == 0 && options.labour.none() && world.Converged() &&
         world.machine(world.ids().front()).version() >= kSecondVersion;
}

/// The greatest round that any node has promised.
std::uint64_t RoundOf(const World& world) {
  std::uint64_t round = 0;
  for (const NodeId id : world.ids()) {
    round = std::max(round, world.disk(id).head().promised.round);
  }
  return round;
}

/// R8 without faults: once the nodes have adapted to the network, leaders stay, writes go on, and a
/// dead leader is replaced.
std::optional<std::string> Endure(World& world, const Hardship& hardship) {
  world.Endure(hardship);
  {
    // Without links, nothing would limit how much data a single node has to keep.
    const bool scarce = hardship.bandwidth > 0 && world.ids().size() > 1;
    const Load load(&world, 4, scarce ? 50'000 : 100, scarce ? 0 : 20'000);
    world.RunFor(20 * kSecond);
    std::uint64_t round = RoundOf(world);
    const std::uint64_t done = load.done();
    world.RunFor(60 * kSecond);
    if (RoundOf(world) > round + 2) {
      // One bad minute in ten thousand is chance; a program that breaks the rule has another one.
      round = RoundOf(world);
      world.RunFor(60 * kSecond);
    }
    if (RoundOf(world) > round + 2) {
      return "R8: " + std::to_string(RoundOf(world) - round) +
             " elections in a minute in which nothing failed, after a minute with as many";
    }
    if (load.done() < done + 20) {
      return "R8: " + std::to_string(load.done() - done) +
             " writes in a minute in which nothing failed";
    }
  }
  const NodeId dead = world.Leader();
  if (dead != 0 && world.ids().size() > 2) {
    world.Kill(dead);
    if (!world.RunUntil([&] { return world.Leader() != 0; }, 30 * kSecond)) {
      return "R8: a dead leader is not replaced within 30 s";
    }
    world.Start(dead);
  }
  world.Endure({});
  return world.RunUntil([&] { return world.Converged(); }, 30 * kSecond)
             ? std::nullopt
             : std::optional<std::string>("R8: after hardship there is not one chain within 30 s");
}

}  // namespace

void Report::Add(const Report& other) {
  digest = other.digest;
  runs += other.runs;
  events += other.events;
  virtual_time += other.virtual_time;
  acknowledged += other.acknowledged;
  given_up += other.given_up;
  faults += other.faults;
  leader_changes += other.leader_changes;
  situations.Add(other.situations);
}

Report Run(const Plan& plan, std::ostream* trace) {
  WorldOptions options = plan.world;
  options.trace = trace;
  World world(options);
  Doors doors(&world, plan.seed);
  History history;
  AnswerCheck answers;
  Clients clients;
  for (std::size_t i = 0; i < plan.clients; ++i) {
    if (plan.real_clients) {
      clients.push_back(std::make_unique<RealClient>(&world, &doors, &history, &answers, i + 1, 3));
    } else {
      clients.push_back(std::make_unique<Client>(&world, &history, &answers, i + 1, 3));
    }
    clients.back()->Run();
  }
  clients.push_back(std::make_unique<RealClient>(&world, &doors, &history, &answers, 0, 0));
  clients.back()->Run();
  if (plan.ops) {
    clients.push_back(std::make_unique<OpClient>(&world, &doors, &history, &answers));
    clients.back()->Run();
  }
  if (plan.bulk) {
    auto client = std::make_unique<Client>(&world, &history, &answers, 0, 0);
    client->WorkInBulk();
    clients.emplace_back(std::move(client))->Run();
  }
  const CarelessClient careless(&world, plan.seed * 256'203'221 + 53,
                                plan.careless ? plan.duration : 0);
  if (plan.real_clients) {
    doors.Trouble(plan.duration);
  }
  Tenant(&world, plan.seed * 32'452'843 + 7).Run(plan.duration);
  const Questions questions(&world, plan.questions);
  Restores restores(&world);
  for (const Fault& fault : plan.faults) {
    world.At(world.now() + fault.at, [&] { Strike(&world, &restores, fault); });
  }
  AmbushChanges(&world, plan.seed * 160'481'183 + 37);
  world.RunFor(plan.duration);
  restores.Stop();
  Report report;
  if (!plan.changes_members && world.random().Chance(0.3)) {
    report.failure = ReadsGoOnWithFullDisks(&world);
  }
  if (!report.failure) {
    report.failure = HealAndSettle(world, doors, clients, plan);
  }
  if (!report.failure && plan.all_start_damaged && CanAllStartDamaged(world)) {
    report.failure = AllStartDamaged(&world);
  }
  Prover prover(&world);
  if (!report.failure) {
    report.failure = prover.AllProve();
  }
  if (!report.failure && world.random().Chance(0.5)) {
    report.failure = prover.ProvesEntries();
  }
  if (!report.failure && world.random().Chance(0.2)) {
    report.failure = prover.AllProveAfterLosses(world.random().Chance(0.5));
  }
  if (!report.failure && SuitsLateLeases(plan, world) && world.random().Chance(0.25)) {
    report.failure = EndsInTime(&world, {});
  }
  if (!report.failure && plan.hardship) {
    if (const auto breach = Endure(world, *plan.hardship)) {
      report.failure = Late(world, *breach);
    }
  }
  if (!report.failure) {
    // After a hardship the chain is long, and each start replays it.
    report.failure =
        CrashAllAndStartAMajority(world, clients, prover, !plan.hardship && !plan.changes_members);
  }
  if (!report.failure) {
    report.failure =
        world.failure() ? world.failure() : Judge(world, history, answers, RefusedOf(clients));
  }
  if (!report.failure) {
    report.failure = AllBecomeReady(&world);
  }
  if (!report.failure && !plan.lose_ledgers && !plan.hardship && world.random().Chance(0.3)) {
    report.failure = FindsAWrongState(&world);
  }
  if (!report.failure && plan.lose_ledgers) {
    report.failure = NeverFormsAnew(&world);
  }
  if (report.failure && trace != nullptr) {
    TraceMembers(world, *trace);
  }
  report.digest = world.trace_digest();
  report.events = world.events();
  report.virtual_time = world.now();
  report.faults = plan.faults.size();
  report.leader_changes = world.leader_changes();
  report.situations = world.situations();
  if (!report.failure) {
    report.failure = CheckRevocations(plan.seed, &report.situations, trace);
  }
  for (const auto& client : clients) {
    report.acknowledged += client->acknowledged();
    report.given_up += client->given_up();
  }
  return report;
}

Plan Shrink(Plan plan, int tries) {
  const auto fails = [&](const Plan& candidate) {
    return tries-- > 0 && Run(candidate).failure.has_value();
  };
  const auto keep_if_it_fails = [&](const Plan& candidate) {
    if (fails(candidate)) {
      plan = candidate;
    }
  };
  // Delta debugging (Zeller and Hildebrandt 2002): leaves out smaller and smaller parts of the
  // faults.
  for (std::size_t part = std::max<std::size_t>(plan.faults.size() / 2, 1); part > 0; part /= 2) {
    for (std::size_t at = 0; at < plan.faults.size();) {
      Plan candidate = plan;
      const auto begin = candidate.faults.begin() + static_cast<std::ptrdiff_t>(at);
      const std::size_t count = std::min(part, plan.faults.size() - at);
      candidate.faults.erase(begin, begin + static_cast<std::ptrdiff_t>(count));
      if (fails(candidate)) {
        plan = candidate;
      } else {
        at += count;
      }
    }
  }
  Plan candidate = plan;
  candidate.world.loss = candidate.world.duplication = 0;
  keep_if_it_fails(candidate);
  for (std::size_t clients = 1; clients < plan.clients; ++clients) {
    candidate = plan;
    candidate.clients = clients;
    keep_if_it_fails(candidate);
  }
  for (std::size_t nodes = 1; nodes < plan.world.nodes; ++nodes) {
    candidate = plan;
    candidate.world.nodes = nodes;
    keep_if_it_fails(candidate);
  }
  return plan;
}

}  // namespace cairn::sim
