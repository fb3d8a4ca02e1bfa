// The commits of a world's nodes, within a turn and in the background (node/driver.h).

#include <algorithm>
#include <utility>

#include "node/heartbeat_during_sync.h"
#include "sim/world.h"

namespace cairn::sim {

bool World::Sync(NodeId id, const replica::LedgerWrite& write) {
  Node& node = nodes_.at(id);
  if (node.kill_at_commit.value_or(false)) {
    Kill(id);
    return false;
  }
  if (!IsCopy(id)) {
    NoteWrite(node, write);
  }
  if (write.base) {
    CheckNewBase(id, write);
  }
  CommitWrite(id, write);
  if (node.kill_at_commit) {
    node.syncing.reset();
    situations_.Note(Situation::kCrashBetweenSyncAndWords);
    Kill(id);
    return false;
  }
  return true;
}

replica::Effects World::BeginBackgroundCommit(NodeId id, Micros sync) {
  Node& node = nodes_.at(id);
  replica::Effects effects = *std::exchange(node.syncing, std::nullopt);
  node.background.emplace().write = std::exchange(effects.write, {});
  node.background->after_sync = std::exchange(effects.after_sync, {});
  node.background_is_durable = false;
  node.background_until = now_ + node.worked + sync;
  const auto is_alive = [this, id, life = node.life] {
    return nodes_.at(id).replica && nodes_.at(id).life == life;
  };
  constexpr Micros kEvery = node::HeartbeatDuringSync::kEvery;
  for (Micros after = 2 * kEvery; after < sync; after += kEvery) {
    At(now_ + after, [this, id, is_alive] {
      const Node& waiting = nodes_.at(id);
      for (const NodeId to : is_alive() ? waiting.beats.ids() : std::vector<NodeId>()) {
        Deliver(id, {to, waiting.beats.at(to)});
      }
    });
  }
  At(node.background_until, [this, id, is_alive, sync] {
    if (is_alive() && Sync(id, nodes_.at(id).background->write)) {
      nodes_.at(id).background_is_durable = true;
      Happen(id, [sync](replica::Replica& replica) { replica.NoteSync(sync); });
    }
  });
  return effects;
}

bool World::FollowBackgroundCommit(NodeId id) {
  Node& node = nodes_.at(id);
  if (node.background_is_durable) {
    replica::Effects durable = *std::exchange(node.background, std::nullopt);
    node.replica->OnDurable(&durable);
    if (!IsCopy(id)) {
      CheckRules(id, node.replica->DecidedOnDisk());
    }
    SayAll(id, durable.after_sync);
  } else if (node.replica->AwaitsCommit()) {
    situations_.Note(Situation::kTurnWaitedForBackgroundCommit);
    node.paused_until = std::max(node.paused_until, node.background_until);
    WakeAt(id, node.paused_until);
    return false;
  }
  return true;
}

}  // namespace cairn::sim
