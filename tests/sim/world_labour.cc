// The processors of a world: how much time a turn takes.

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "core/engine/time_budgets.h"
#include "sim/world.h"

namespace cairn::sim {
namespace {

/// Once a turn has taken this long, it takes no more events of this share. Same order as
/// Node::RunOnce.
struct ShareOfATurn {
  Share share;
  Micros until;
};
constexpr std::array<ShareOfATurn, 3> kSharesOfATurn = {
    {{Share::kPeers, engine::kPeerTimeBudget},
     {Share::kClients, engine::kPeerTimeBudget + engine::kClientTimeBudget},
     {Share::kOwn, std::numeric_limits<Micros>::max()}}};
constexpr Micros kLongTurn = 5'000;

}  // namespace

void World::HandleWaiting(Node& node) {
  for (const auto& [share, until] : kSharesOfATurn) {
    std::deque<Waiting>& line = node.inbox.Line(share);
    while (!line.empty() && node.worked < until) {
      const Waiting waiting = std::move(line.front());
      line.pop_front();
      node.worked += waiting.cost;
      waiting.event(*node.replica);
    }
  }
  if (!node.inbox.empty()) {
    situations_.Note(Situation::kMessageLeftToALaterTurn);
  }
}

void World::WorkOnApplied(Node& node, Slot before) {
  if (options_.labour.none()) {
    return;
  }
  std::size_t requests = 0;
  for (Slot slot = before + 1; slot <= node.machine->applied(); ++slot) {
    requests += node.disk.Read(slot)->requests.size();
  }
  node.worked += options_.labour.Apply(requests);
}

void World::AskForChain(NodeId id, std::size_t times) {
  for (std::size_t i = 0; i < times && nodes_.at(id).replica; ++i) {
    ++nodes_.at(id).questions_open;
    Call(id, {{}, api::ChainCall{}}, [this, id](const auto&) { --nodes_.at(id).questions_open; });
  }
}

void World::RestInABlock(NodeId id) {
  situations_.Note(Situation::kApplyPaused);
  const bool has_faults = options_.keys_a_turn > 0 && !healed_ && !IsCopy(id);
  nodes_.at(id).worked += random_.Between(1, has_faults && random_.Chance(0.2) ? 20'000 : 300);
  if (has_faults && random_.Chance(0.005)) {
    At(now_, [this, id] { KillFor(id, 50'000); });
  }
}

void World::Rest(NodeId id) {
  Node& node = nodes_.at(id);
  const Micros worked = std::exchange(node.worked, 0);
  if (worked > kLongTurn) {
    situations_.Note(Situation::kTurnTookLong);
  }
  node.paused_until = std::max(node.paused_until, now_ + worked);
  WakeAt(id, node.paused_until);
}

}  // namespace cairn::sim
