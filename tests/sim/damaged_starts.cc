#include "sim/damaged_starts.h"

#include <algorithm>
#include <vector>

#include "sim/insist.h"

namespace cairn::sim {
namespace {

/// The members, and the data that all of them store.
struct SharedByMembers {
  std::vector<NodeId> ids;
  std::size_t parts;  // of a base that all members have
  Slot lowest;
  Slot highest;
};

SharedByMembers FindSharedByMembers(const World& world) {
  std::vector<NodeId> ids = world.ids();
  std::erase_if(ids, [&world](NodeId id) { return !world.IsMember(id); });
  const CheckpointPtr base = world.disk(ids.front()).base();
  std::size_t parts = base ? base->reader.index()->part_count() : 0;
  Slot lowest = 1;
  Slot highest = world.decided();
  for (const NodeId id : ids) {
    const Disk& disk = world.disk(id);
    parts = disk.base() == base ? parts : 0;
    lowest = std::max(lowest, disk.base_slot() + 1);
    highest = std::min(highest, disk.head().decided);
  }
  return {ids, parts, lowest, highest};
}

}  // namespace

bool CanAllStartDamaged(const World& world) {
  const SharedByMembers shared = FindSharedByMembers(world);
  return shared.ids.size() >= 2 && shared.highest > shared.lowest;
}

std::optional<std::string> AllStartDamaged(World* world) {
  if (!CanAllStartDamaged(*world)) {
    return "the test has too few members or blocks to damage each member in a different block";
  }
  const auto [ids, parts, lowest, highest] = FindSharedByMembers(*world);
  Incarnations before;
  for (const NodeId id : ids) {
    before[id] = world->disk(id).incarnation();
  }
  std::ranges::for_each(ids, [world](NodeId id) { world->Kill(id); });
  Random& random = world->random();
  std::uint64_t dice = random.Below(1'000'000);
  for (const NodeId id : ids) {
    ++dice;
    if (parts >= 2 && random.Chance(0.5)) {
      world->DamageDisk(id).RotPart(dice % parts);
    } else {
      world->DamageDisk(id).Rot(lowest + dice % (highest - lowest + 1));
    }
    world->At(world->now() + random.Below(kSecond), [world, id] { world->Start(id); });
  }
  if (!AwaitCatchingUp(world, [world] { return world->Converged(); }, 60 * kSecond)) {
    return world->failure().value_or("R8: nodes that all start damaged do not repair each other");
  }
  const auto is_same = [&](NodeId id) { return world->disk(id).incarnation() == before.at(id); };
  if (!std::ranges::all_of(ids, is_same)) {
    return "R7: a node gives up its incarnation, although a peer has what it lacks";
  }
  return std::nullopt;
}

}  // namespace cairn::sim
