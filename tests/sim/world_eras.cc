// Restores in a world. The nodes of a lost era may go on as copies, which the others must not heed.

#include <algorithm>
#include <utility>

#include "core/replica/upgrade.h"
#include "sim/world.h"

namespace cairn::sim {

void World::BeginEra(const std::vector<Disk>& disks, const std::vector<NodeId>& go_on) {
  const Disk& first = disks.front();
  Trace("restore to slot " + std::to_string(first.head().tip - 1));
  std::ranges::for_each(ids_, [this](NodeId id) { Kill(id); });
  eras_ = Eras();
  eras_.back().end = now_;
  eras_.push_back({.begin = now_, .closing = first.head().tip});
  era_hash_ = first.era();
  gates_.insert(era_hash_);
  pruning_.checked.insert(era_hash_);
  invariants_ = Invariants(ids_.size());
  invariants_.BeginWith(first.blocks());
  seen_requests_.clear();
  pruning_.spoiled = 0;
  pruning_.skipped_by_spoiled = 0;
  pruning_.greatest_base = first.base_slot();
  changes_.checked = closing();
  changes_.leaving.reset();
  changes_.proposed.clear();
  changes_.seen.insert(era_hash_);
  StartCopies(go_on);
  for (std::size_t i = 0; i < ids_.size(); ++i) {
    Node& node = nodes_.at(ids_[i]);
    node.disk = disks[i];
    if (node.disk.base()) {
      pruning_.holders[node.disk.base()->base.digest].insert(ids_[i]);
    }
    node.left = {};
    node.lost = node.old = false;
    node.kept = 0;
    node.release = Release::kPresent;
    RenewFile(ids_[i]);
    At(now_ + random_.Below(200'000), [this, id = ids_[i]] { Start(id); });
  }
}

std::vector<Era> World::Eras() const {
  std::vector<Era> eras = eras_;
  const std::vector<BlockPtr>& chain = invariants_.chain();
  eras.back().chain.assign(chain.begin() + (chain.empty() ? 0 : 1), chain.end());
  return eras;
}

void World::Step(NodeId id, const replica::Inbound& inbound) {
  Node& node = nodes_.at(id);
  replica::Replica& replica = *node.replica;
  const bool has_era = !replica.fencing().era().IsZero() || replica.acceptor().log().tip() > 0;
  const bool has_ended = replica.exit_reason().has_value();
  const bool is_read = replica::VersionToRead(inbound.message) <= SupportedBy(node.release);
  const bool crosses = has_era && inbound.era != replica.fencing().era() && !has_ended && is_read;
  replica.Step(inbound);
  if (crosses && replica.refusal() != api::Refusal::kReplaced) {
    Fail("D3: node " + std::to_string(IdOf(id)) + " heeds node " + std::to_string(inbound.from) +
         ", which is of another era");
  } else if (crosses) {
    situations_.Note(Situation::kMessageOfAnotherEra);
  }
  const auto* beat = std::get_if<paxos::Heartbeat>(&inbound.message);
  if (beat != nullptr && beat->speaks < kFloorVersion && node.release == Release::kPresent) {
    situations_.Note(Situation::kOldPeerIgnored);
    if (const paxos::Heartbeat* last = replica.LastOf(inbound.from);
        last != nullptr && last->speaks < kFloorVersion) {
      Fail("V2: node " + std::to_string(IdOf(id)) + " counts node " + std::to_string(inbound.from) +
           ", which does not support the floor");
    }
  }
}

bool World::IsInLostEra(NodeId id, const replica::LedgerWrite& write) const {
  if (IsCopy(id) || disk(id).era() == era_hash_) {
    return false;
  }
  return !disk(id).era().IsZero() || !write.blocks.empty() || write.base;
}

void World::LeaveLostEra(NodeId id) {
  Node& node = nodes_.at(id);
  // Messages of a lost era may be under way for a while after its last node has stopped.
  if (node.disk.head().tip > 0 || (healed_ && now_ > *healed_ + 5 * kSecond)) {
    Fail("D3: node " + std::to_string(id) + " has left its era");
  }
  // An empty node can't know which era is the lost one. The operator sees it, and wipes it again.
  situations_.Note(Situation::kLostEraTaken);
  Kill(id);
  At(now_, [this, id, lost = life(id)] {
    if (life(id) == lost) {
      Start(id);
    }
  });
  node.disk = Disk(genesis_, random_.Next() | 1);
  invariants_.Forget(id);
}

bool World::HasTwin(NodeId id) const {
  const NodeId place = id + kCopies;
  return era() > 0 && nodes_.contains(place) && Up(place) &&
         (disk(place).head().tip == 0 || disk(place).era() == era_hash_);
}

bool World::IsReplacedByTwin(NodeId id) const {
  const NodeId place = id + kCopies;
  const auto voter = roll().voters().find(id);
  return era() > 0 && nodes_.contains(place) && voter != roll().voters().end() &&
         voter->second == disk(place).incarnation() && voter->second != disk(id).incarnation();
}

void World::WriteAtLostEra(NodeId id, const Request& request) {
  const NodeId place = id + kCopies;
  if (era() > 0 && nodes_.contains(place) && Up(place) && random_.Chance(0.3)) {
    if (HasTwin(id)) {
      return;  // It would forward a second try, which the client does not know of.
    }
    Ask(place, api::Write{request}, [](const api::Answer&) {});
  }
}

}  // namespace cairn::sim
