// The driver of the comparison of states in a world, and its rules (core/replica/state_comparison.h).

#include <string>
#include <utility>

#include "core/kv/digests.h"
#include "sim/describe.h"
#include "sim/process.h"
#include "sim/world.h"
#include "sim/wrong_states.h"

namespace cairn::sim {

void World::Compare(NodeId id) { nodes_.at(id).replica->comparison().RequestRound(); }

bool World::AddStrayKey(NodeId id) {
  if (machine(id).paused() || !SpoilState(id)) {
    return false;
  }
  PutStrayKey(machine(id));
  suspects_.set(id);  // A proof may show the key first.
  return true;
}

void World::SpoilMajority(const std::vector<NodeId>& ids) {
  pruning_.is_majority_spoiled = true;
  for (const NodeId id : ids) {
    nodes_.at(id).table->Put(kStrayRow, "stray");
  }
}

void World::RestartWithItsState(NodeId id) {
  const double share = std::exchange(options_.state_survives, 1);
  Kill(id);
  Start(id);
  options_.state_survives = share;
}

void World::WorkOnComparison(NodeId id, const replica::Effects& effects) {
  const Node& node = nodes_.at(id);
  for (const auto& [peer, difference] : node.replica->comparison().Differences()) {
    const bool is_explained =
        pruning_.spoiled == peer || (pruning_.spoiled == id && !difference.is_outvoted);
    if (!is_explained && !pruning_.is_majority_spoiled && !suspects_.all() && !IsCopy(id)) {
      Fail("C3: " + NodeInWords(id) + " reports the state of " + NodeInWords(peer) +
           ", which is right");
    }
  }
  if (!effects.hash_state) {
    return;
  }
  if (node.machine->paused()) {
    return Fail("C2: " + NodeInWords(id) + " hashes half a block");
  }
  std::optional<std::uint64_t> digest =
      kv::DigestState(*node.table, [](std::size_t /*bytes*/) { return true; });
  if (!healed_ && comparison_random_.Chance(0.05)) {
    digest.reset();
  }
  const Micros time = comparison_random_.Below(comparison_random_.Chance(0.2) ? kSecond : 5'000);
  At(now_ + time, [this, id, digest, run = node.life] {
    if (Up(id) && life(id) == run) {
      situations_.Note(Situation::kStateHashed);
      nodes_.at(id).replica->comparison().OnHashed(digest);
    }
  });
}

}  // namespace cairn::sim
