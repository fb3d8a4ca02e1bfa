#include "sim/upgrades.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "api/lease.h"
#include "api/transaction_format.h"
#include "sim/insist.h"

namespace cairn::sim {
namespace {

constexpr ClientId kOutgrowingClient = 40'000;
constexpr api::LeaseId kOutgrowingLease = 40;
/// More than any plan's chain, because a node may have to fetch all of it.
constexpr std::size_t kUpgradeReserve = 64 << 20;

void AskForUpgrade(World* world, ClusterVersion version, std::uint32_t without, Random dice,
                   int tries) {
  const auto done = std::make_shared<bool>(false);
  world->Upgrade(AnyNodeOf(*world, dice), version, without, [=](const api::Answer& answer) {
    *done = answer.code == Code::kOk;
    if (!*done) {
      world->Note(Situation::kUpgradeRefused);
    } else if (without != 0) {
      world->Note(Situation::kUpgradeWithoutANode);
    }
  });
  if (dice.Chance(0.1)) {
    // A node goes back while the leader still believes its last heartbeat.
    ReplaceProgram(world, Release::kVersion4, dice.Next());
  }
  const Micros pause = dice.Below(300'000);
  world->At(world->now() + pause, [=] {
    if (!*done && tries > 1) {
      AskForUpgrade(world, version, without, dice, tries - 1);
    }
  });
}

/// One session, one write after the other.
class Outgrower {
 public:
  explicit Outgrower(World* world) : world_(world), base_(world->decided()) {}

  api::Answer Write(Op op, std::string key, std::string value) {
    ++sequence_;
    const Request request{kOutgrowingClient, sequence_,       sequence_, base_, op,
                          std::move(key),    std::move(value)};
    const auto ask = [&](NodeId node, World::OnAnswer take) {
      return world_->Write(node, request, std::move(take));
    };
    const auto settles = [](Code code) {
      return code != Code::kUnavailable && code != Code::kUnknownOutcome && code != Code::kFull;
    };
    return Insist(world_, ask, settles).value_or(api::Answer{Code::kUnavailable, {}, 0, {}});
  }
  api::Answer Run(std::vector<api::TxnOperation> operations) {
    api::Transaction transaction;
    transaction.then = std::move(operations);
    return Write(Op::kTxn, "", api::EncodeTransaction(transaction));
  }
  /// Puts new keys in one transaction.
  api::Answer Put(std::size_t keys, api::LeaseId lease) {
    std::vector<api::TxnOperation> puts;
    for (std::size_t i = 0; i < keys; ++i) {
      puts.emplace_back(api::TxnPut{.key = "b" + std::to_string(++keys_), .lease = lease});
    }
    return Run(std::move(puts));
  }
  /// Puts as many keys as version 1 allows for a delete or a lease.
  void Fill(api::LeaseId lease) {
    for (int i = 0; i < 32; ++i) {
      Put(128, lease);
    }
  }

 private:
  World* world_;
  Slot base_;
  Sequence sequence_ = 0;
  std::size_t keys_ = 0;
};

}  // namespace

void ReplaceProgram(World* world, Release release, std::uint64_t dice) {
  Random random(dice);
  std::vector<NodeId> others = world->ids();
  std::erase_if(others, [&](NodeId id) { return world->release(id) == release; });
  if (!others.empty() && !world->healed()) {
    const NodeId id = others[random.Below(others.size())];
    world->Install(id, release, random.Below(200'000));
  }
}

void TryUpgrade(World* world, std::uint64_t dice) {
  Random random(dice);
  const NodeId dead = random.Chance(0.4) ? AnyNodeOf(*world, random) : 0;
  if (dead != 0) {
    world->KillFor(dead, random.Between(kSecond, 2 * kSecond));
  }
  const ClusterVersion version =
      random.Chance(0.65)
          ? static_cast<ClusterVersion>(random.Between(kFloorVersion, kNewestVersion))
          : static_cast<ClusterVersion>(random.Between(kSecondVersion, kFloorVersion - 1));
  if (random.Chance(0.6)) {
    const Release release = random.Chance(0.5) ? Release::kPresent : Release::kPrevious;
    for (const NodeId id : world->ids()) {
      if (id != dead) {
        world->FaultAt(world->now() + random.Below(300'000),
                       [=] { world->Install(id, std::max(release, world->release(id)), 20'000); });
      }
    }
  }
  AskForUpgrade(world, version, dead != 0 && random.Chance(0.7) ? 1U << dead : 0, random, 10);
}

std::optional<std::string> FinishUpgrade(World* world, bool on_full_disks) {
  for (const NodeId id : world->ids()) {
    world->FillDisk(id, on_full_disks ? 3600 * kSecond : 0, kUpgradeReserve);
  }
  for (const NodeId id : world->ids()) {
    if (world->release(id) != Release::kPresent) {
      world->Install(id, Release::kPresent, 20'000);
      world->RunFor(world->random().Below(300'000));
    }
  }
  const auto is_raised = [world] {
    return std::ranges::any_of(world->ids(), [world](NodeId id) {
      return world->Up(id) && world->machine(id).version() >= kFloorVersion;
    });
  };
  if (!AwaitCatchingUp(world, is_raised, 30 * kSecond)) {
    return world->failure().value_or(
        "V5: all nodes run the present release, and the cluster is below the floor after 30 s");
  }
  for (const NodeId id : world->ids()) {
    world->FillDisk(id, 0);
  }
  return std::nullopt;
}

std::optional<std::string> OutgrowFirstVersion(World* world) {
  Outgrower client(world);
  std::function<api::Answer()> exceed;
  std::function<api::Answer()> clear;
  if (const std::uint64_t dice = world->random().Below(4); dice < 2) {
    exceed = [&] { return client.Write(Op::kPut, "b", std::string((1 << 20) + 1, 'x')); };
    clear = [&] { return client.Write(Op::kDel, "b", ""); };
  } else if (dice < 3) {
    client.Fill(0);
    client.Put(1, 0);
    exceed = [&] { return client.Run({api::TxnDelete{{"b", "c"}}}); };
    clear = [&] { return client.Write(Op::kPut, "b", ""); };
  } else {
    client.Write(Op::kLease, "", api::EncodeGrant({kOutgrowingLease, 3600}));
    client.Fill(kOutgrowingLease);
    exceed = [&] { return client.Put(1, kOutgrowingLease); };
    clear = [&] { return client.Write(Op::kRevoke, "", api::EncodeRevoke({kOutgrowingLease})); };
  }
  if (const Code code = exceed().code; code != Code::kTooLarge && code != Code::kUsage) {
    return world->failure().value_or("V1: a request above the limits of cluster version 1 gets `" +
                                     std::string(CodeName(code)) + "`");
  }
  if (auto breach = FinishUpgrade(world)) {
    return breach;
  }
  // A node admits new requests once it has applied the upgrade itself.
  const auto converged = [world] { return world->Converged(); };
  if (!world->RunUntil(converged, 20 * kSecond) || exceed().code != Code::kOk ||
      clear().code != Code::kOk || !world->RunUntil(converged, 60 * kSecond)) {
    return world->failure().value_or("V1: a request within the limits of the new version fails");
  }
  world->Note(Situation::kFirstVersionOutgrown);
  return std::nullopt;
}

}  // namespace cairn::sim
