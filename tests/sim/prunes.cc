#include "sim/prunes.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "api/compaction.h"
#include "sim/insist.h"

namespace cairn::sim {
namespace {

/// More than any plan's chain.
constexpr std::size_t kAmpleReserve = 64 << 20;

}  // namespace

void TryRetain(World* world, std::uint64_t dice) {
  Random random(dice);
  RetentionPolicy policy{.drop_hashes = random.Chance(0.25)};
  if (random.Chance(0.5)) {
    policy.kind = RetentionPolicy::Kind::kCompacted;
  } else if (random.Chance(0.7)) {
    policy.kind = RetentionPolicy::Kind::kPeriod;
    policy.seconds = random.Chance(0.7) ? 1 : random.Between(2, 3600);
  }
  const auto ask = [world, policy](NodeId node, World::OnAnswer take) {
    return world->Retain(node, policy, std::move(take));
  };
  KeepAsking(world, ask, Situation::kPolicySet, random);
}

void TryPrune(World* world, std::uint64_t dice) {
  const auto ask = [world, slot = world->decided()](NodeId node, World::OnAnswer take) {
    return world->Prune(node, std::min(slot, world->decided()), std::move(take));
  };
  KeepAsking(world, ask, Situation::kPruneAcknowledged, Random(dice));
}

void TryCompact(World* world, std::uint64_t dice) {
  Random random(dice);
  const ClientId client = random.Next() | 1;
  const Revision below = random.Chance(0.7) ? 0 : random.Below(10);
  // Each try is a request of its own, because it names another revision.
  const auto ask = [=, tries = std::make_shared<Sequence>(0)](NodeId node, World::OnAnswer take) {
    if (!world->Up(node) || world->machine(node).revision() <= below) {
      return false;
    }
    ++*tries;
    const Request request{.client = client,
                          .sequence = *tries,
                          .first_open = *tries,
                          .session_base = world->replica(node).acceptor().log().decided(),
                          .op = Op::kCompact,
                          .value = api::EncodeCompaction(world->machine(node).revision() - below)};
    return world->Write(node, request, std::move(take));
  };
  KeepAsking(world, ask, std::nullopt, random, 3);
}

std::optional<std::string> FinishPruning(World* world, bool full, bool may_repeat) {
  for (const NodeId id : world->ids()) {
    world->FillDisk(id, full ? 3600 * kSecond : 0, kAmpleReserve);
  }
  const auto ask = [world, slot = world->decided()](NodeId node, World::OnAnswer take) {
    return world->Prune(node, slot, std::move(take));
  };
  const std::optional<api::Answer> answer =
      Insist(world, ask, [](Code code) { return code == Code::kOk; });
  if (!answer) {
    return world->failure().value_or("P2: no `prune` succeeds within 30 s");
  }
  const auto has_pruned = [world, &answer](NodeId id) {
    // It may have the files of its base, of an agreed checkpoint and of a pending one.
    return world->disk(id).base_slot() >= answer->slot && world->disk(id).files() <= 3;
  };
  if (!world->RunUntil([&] { return std::ranges::all_of(world->ids(), has_pruned); },
                       20 * kSecond)) {
    return world->failure().value_or("P3: a node has not pruned 20 s after the agreement");
  }
  for (const NodeId id : world->ids()) {
    world->FillDisk(id, 0);
  }
  if (!AwaitCatchingUp(world, [world] { return world->Converged(); }, 20 * kSecond)) {
    return world->failure().value_or("R8: the nodes do not come to one chain after a prune");
  }
  const auto is_wrong = [world](NodeId id) { return world->table(id).Get(kStrayRow).has_value(); };
  if (std::ranges::any_of(world->ids(), is_wrong)) {
    // A fetched checkpoint does not test the node's state, but the next one must.
    if (may_repeat && world->skipped_by_spoiled() >= answer->slot) {
      return FinishPruning(world, full, /*may_repeat=*/false);
    }
    return "P2: a node has moved its base, and its wrong state was not found";
  }
  return std::nullopt;
}

}  // namespace cairn::sim
