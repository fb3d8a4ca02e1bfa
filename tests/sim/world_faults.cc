// The faults of a world.

#include <algorithm>
#include <utility>

#include "sim/process.h"
#include "sim/replay.h"
#include "sim/world.h"

namespace cairn::sim {

void World::Kill(NodeId id) {
  Trace("kill " + std::to_string(id));
  Node& node = nodes_.at(id);
  if (node.process && node.process->turn().is_committing()) {
    situations_.Note(node.process->is_in_background() ? Situation::kCrashDuringBackgroundCommit
                                                      : Situation::kCrashBetweenWriteAndSync);
  }
  node.process.reset();
  if (node.machine && node.machine->paused()) {
    situations_.Note(Situation::kKilledInAPause);
  } else if (node.machine && !IsCopy(id)) {
    const Slot base = node.disk.base_slot();
    if (!node.table->Get(kStrayRow)) {
      eras_.back().tables.push_back(
          {node.machine->applied(), id, DigestOf(*node.table, base), base});
    }
    node.left = {std::move(node.table), node.disk.Read(node.machine->applied())};
  }
  node.ran_until = node.replica ? now_ : node.ran_until;
  node.startup.reset();
  node.replica.reset();
  node.machine.reset();
  node.table.reset();
  node.is_in_turn = node.has_found_rot = false;
  node.fetching.reset();
  node.taking.reset();
  node.move_at.reset();
  node.inbox.Clear();
  node.worked = 0;
  node.questions_open = 0;
  node.kill_at_commit.reset();
  node.paused_until = 0;
  node.was_leading = node.terminates = false;
  if (std::ranges::none_of(nodes_.ids(), [this](NodeId other) { return Up(other); })) {
    situations_.Note(Situation::kAllNodesDown);
  }
}

void World::MakeStand(NodeId id) {
  if (nodes_.at(id).replica) {
    Happen(id, [](replica::Replica& replica) { replica.Campaign(); });
  }
}

void World::KillFor(NodeId id, Micros duration) {
  Kill(id);
  At(now_ + duration, [this, id, killed = life(id)] {
    // After the faults, a check may keep a later life of the node down.
    if (!healed_ || life(id) == killed) {
      Start(id);
    }
  });
}

void World::JumpClock(NodeId id, Micros offset) {
  if (offset < nodes_.at(id).clock_offset) {
    situations_.Note(Situation::kClockWentBack);
  }
  nodes_.at(id).clock_offset = offset;
}

void World::BreakClock(NodeId id, bool ahead, Micros duration) {
  constexpr Micros kYear = Micros{365} * 86'400 * kSecond;
  broken_clock_ = broken_clock_ != 0 ? broken_clock_ : id;
  nodes_.at(broken_clock_).clock_offset = ahead ? kYear : -kYear;  // the sum wraps around
  At(now_ + duration, [this] { JumpClock(broken_clock_, 0); });
}

void World::CheckBlockTimes(NodeId id, std::span<const BlockPtr> blocks) {
  // Other clocks are two hours ahead at most.
  if (blocks.empty() || chain_is_ahead_ ||
      blocks.back()->header.time < TrueTime() + 3 * 3600 * kSecond) {
    return;
  }
  // A lone voter has no other clock to ask.
  chain_is_ahead_ = nodes_.at(id).replica->members().CountVoters() == 1;
  if (!chain_is_ahead_) {
    Fail("R11: node " + std::to_string(id) + " has a block whose time only one clock has reached");
  }
}

void World::SlowDisk(NodeId id, Micros sync, Micros duration) {
  nodes_.at(id).slow_sync = sync;
  nodes_.at(id).slow_until = now_ + duration;
}

void World::DelayStateWriter(NodeId id, Micros duration) {
  Node& node = nodes_.at(id);
  if (!node.replica) {
    return;
  }
  node.table->is_writer_held = true;
  At(now_ + duration, [this, id] {
    if (DelayedTable* const table = nodes_.at(id).table.get()) {
      table->is_writer_held = table->is_full = false;
    }
  });
}

void World::DelayLedgerFlush(NodeId id, Micros duration) {
  const auto set = [this, id](bool is_behind) {
    if (nodes_.at(id).replica) {
      nodes_.at(id).replica->SetFlushBehind(is_behind);
    }
  };
  set(true);
  At(now_ + duration, [set] { set(false); });
}

void World::CheckBackpressure(NodeId id) {
  const Node& node = nodes_.at(id);
  if (node.table->has_blocked) {
    Fail("the loop of node " + std::to_string(id) + " waited for the state's writer");
  }
  if (node.table->is_full && !node.replica->backpressure().MayAccept()) {
    situations_.Note(Situation::kTooManyUnappliedBlocks);
  }
}

void World::Heal() {
  const auto standing = [this](NodeId id) {
    return Up(id) && replica(id).Report().role == api::NodeRole::kCandidate;
  };
  if (!cuts_.empty() && std::ranges::any_of(nodes_.ids(), standing)) {
    situations_.Note(Situation::kHealedDuringPhaseOne);
  }
  cuts_.clear();
  delays_.clear();
}

bool World::HasForgotten(NodeId id) const {
  if (nodes_.at(id).disk.damaged()) {
    return true;  // a rotten block counts as forgotten
  }
  if (!nodes_.at(id).lost) {
    return false;
  }
  const Incarnations& who = roll().voters();
  const auto known = who.find(id);
  if (known == who.end() || known->second != nodes_.at(id).disk.incarnation()) {
    return true;
  }
  // The readmission is decided, but the survivors of the next loss must be able to know it. If only
  // a leader knew and died, they could not tell this node from one that was never readmitted.
  const auto know = std::ranges::count_if(who, [&](const auto& voter) {
    return disk(voter.first).head().decided >= roll().VotesSince(id);
  });
  return static_cast<std::size_t>(know) < QuorumOf(who.size());
}

std::size_t World::Forgetful() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(ids_, [&](NodeId id) { return HasForgotten(id); }));
}

bool World::RotBlock(NodeId id, std::uint64_t dice) {
  Disk& disk = nodes_.at(id).disk;
  if (disk.head().decided < 2 || IsStarting(id) || !MayLose(id)) {
    return false;
  }
  // Below the newest decided block, which a node has in memory.
  const Slot slot = 1 + dice % (disk.head().decided - 1);
  if (slot <= disk.base_slot()) {
    if (!disk.rotten_part()) {
      Scrub(id);
    }
    disk.RotPart(dice % disk.base()->reader.index()->part_count());
    Trace("a part rots at " + std::to_string(id));
    return true;
  }
  disk.Rot(slot);
  nodes_.at(id).holes_known = false;
  Trace("a block rots at " + std::to_string(id));
  return true;
}

void World::RotAndRestart(NodeId id, std::uint64_t dice) {
  Disk& disk = nodes_.at(id).disk;
  if (disk.head().decided < 2 || !MayLose(id)) {
    return;
  }
  Random random(dice);
  KillFor(id, random.Below(random.Chance(0.5) ? 50'000 : 2 * kSecond));
  const Slot newest = random.Between(disk.head().decided, disk.head().tip);
  if (disk.base() && (newest == disk.base_slot() || random.Chance(0.6))) {
    disk.DamageBaseFile(random.Chance(0.5) ? Disk::BaseFile::kMissing
                                           : Disk::BaseFile::kIndexRotten);
    Trace("the file of the base is damaged at " + std::to_string(id));
  } else {
    disk.Rot(newest);
    Trace("a newest block rots at " + std::to_string(id));
  }
}

Disk& World::DamageDisk(NodeId id) {
  Kill(id);
  nodes_.at(id).left = {};
  return nodes_.at(id).disk;
}

bool World::SpoilState(NodeId id) {
  if (ids_.size() < 3 || !Up(id) || machine(id).version() < kThirdVersion ||
      (pruning_.spoiled != 0 && pruning_.spoiled != id)) {
    return false;
  }
  Trace("the state of " + std::to_string(id) + " goes wrong");
  pruning_.spoiled = id;
  nodes_.at(id).table->Put(kStrayRow, "stray");
  return true;
}

void World::TellRoom(NodeId id) {
  if (!nodes_.at(id).replica) {
    return;
  }
  Happen(id, [this, id](replica::Replica& replica) {
    Node& node = nodes_.at(id);
    node.room = now_ >= node.full_until ? replica::DiskSpace::kAvailable
                : node.reserve > 0      ? replica::DiskSpace::kReserveOnly
                                        : replica::DiskSpace::kExhausted;
    replica.SetRoom(node.room);
  });
}

void World::FillDisk(NodeId id, Micros duration, std::size_t reserve) {
  Node& node = nodes_.at(id);
  node.full_until = now_ + duration;
  node.reserve = reserve;
  TellRoom(id);
  if (duration > 0) {
    situations_.Note(Situation::kDiskFull);
    At(node.full_until, [this, id] { TellRoom(id); });
  }
}

void World::LoseFiles(NodeId id, Micros duration) {
  nodes_.at(id).loses_files = true;
  At(now_ + duration, [this, id] {
    nodes_.at(id).loses_files = false;
    KillFor(id, 0);
  });
}

void World::TakeFromReserve(NodeId id, replica::DiskSpace before,
                            const replica::LedgerWrite& write) {
  Node& node = nodes_.at(id);
  if (node.room == replica::DiskSpace::kAvailable ||
      (write.blocks.empty() && write.repaired.empty())) {
    return;
  }
  if (before == replica::DiskSpace::kExhausted && node.room == replica::DiskSpace::kExhausted) {
    Fail("node " + std::to_string(id) + " writes blocks, and its disk has no room left");
  }
  situations_.Note(Situation::kReserveUsed);
  for (const auto* blocks : {&write.blocks, &write.repaired}) {
    for (const BlockPtr& block : *blocks) {
      node.reserve -= std::min(node.reserve, block->encoded.size());
    }
  }
  if (node.reserve == 0) {
    At(now_, [this, id] { TellRoom(id); });
  }
}

void World::RestoreDisk(NodeId id, const Disk& backup) {
  Trace("restore a backup of " + std::to_string(id));
  Kill(id);
  nodes_.at(id).disk = backup;
  nodes_.at(id).left = {};
  nodes_.at(id).old = true;
  invariants_.Forget(id);
}

void World::RestoreAllDisks(const std::map<NodeId, Disk>& backups) {
  std::ranges::for_each(ids_, [this](NodeId id) { Kill(id); });
  RunFor(kSecond);  // A message in transit would reveal the old copies.
  may_fork_ = true;
  for (const auto& [id, backup] : backups) {
    RestoreDisk(id, backup);
  }
}

void World::BeginAnew(NodeId id) {
  Trace("begin anew " + std::to_string(id));
  Kill(id);
  if (IsCopy(id)) {
    return;
  }
  Node& node = nodes_.at(id);
  if (!std::exchange(node.old, false) && !IsReplacedByTwin(id)) {
    Fail("R7: node " + std::to_string(id) + " gives up its memory, which is whole");
  }
  node.disk.BeginAnew(random_.Next() | 1);
  node.lost = true;
  invariants_.Forget(id);
  Start(id);
}

bool World::MayLose(NodeId id) const {
  NodeSet lost = NodeSet().set(id);
  // The chain may name the signing key of a twin, which is lost when the twin stops.
  for (const NodeId other : ids_) {
    lost[other] = lost[other] || HasTwin(other);
  }
  return !nodes_.at(id).off && Bears(lost, {});
}

bool World::LoseDisk(NodeId id) {
  if (!MayLose(id)) {
    return false;
  }
  WipeDisk(id);
  return true;
}

void World::WipeDisk(NodeId id) {
  Trace("lose the disk of " + std::to_string(id));
  Kill(id);
  Node& node = nodes_.at(id);
  node.disk = Disk(genesis_, random_.Next() | 1);
  node.lost = true;
  node.kept = 0;
  situations_.Note(Situation::kDiskLost);
  if (roll().open() != 0) {
    situations_.Note(Situation::kDiskLostInAChange);
  }
  invariants_.Forget(id);
  Start(id);
}

void World::LoseLedger(NodeId id) {
  Trace("lose the ledger of " + std::to_string(id));
  Kill(id);
  nodes_.at(id).disk.LoseLedger(random_.Next() | 1);
  nodes_.at(id).lost = true;
  situations_.Note(Situation::kLedgerLost);
  invariants_.Forget(id);
}

void World::StartCopies(const std::vector<NodeId>& ids) {
  for (const NodeId id : ids) {
    Trace("copy " + std::to_string(id));
    Node copy(nodes_.at(id).disk);
    copy.release = std::max(release(id), Release::kPrevious);
    copy.file = nodes_.at(id).file;
    copy.joins = nodes_.at(id).joins;
    copy.machines = machines(id);
    if (nodes_.contains(id + kCopies)) {
      copy.life = life(id + kCopies);  // messages for the earlier copy do not reach this one
    }
    nodes_.Put(id + kCopies, std::move(copy));
  }
  std::ranges::for_each(ids, [&](NodeId id) { Start(id + kCopies); });
}

void World::StopCopies() {
  for (const NodeId place : nodes_.ids()) {
    if (IsCopy(place) && (Up(place) || IsStarting(place))) {
      Kill(place);
    }
  }
}

void World::StandIn(NodeId id, const Disk& disk) {
  Kill(id);
  nodes_.at(id).moved_out = true;
  nodes_.Put(id + kCopies, Node(disk)).file = nodes_.at(id).file;
  Start(id + kCopies);
}

NodeId World::PlaceOf(NodeId speaker, NodeId to) const {
  const bool to_copy = IsCopy(speaker) || nodes_.at(to).moved_out;
  return to_copy && nodes_.contains(to + kCopies) ? to + kCopies : to;
}

void World::KillAtNextCommit(NodeId id, bool before) { nodes_.at(id).kill_at_commit = before; }

void World::FaultAt(Micros time, std::function<void()> fault) {
  At(time, [this, fault = std::move(fault)] {
    if (!healed_) {
      fault();
    }
  });
}

void World::EndAllFaults() {
  Heal();
  RepairChokedLinks();
  options_.loss = 0;
  is_lost_ = nullptr;
  StopCopies();
  healed_ = now_;
  // A program that is too old for the cluster is a fault too.
  ClusterVersion needed =
      left_out_.empty() ? kFloorVersion : std::max(kFloorVersion, left_out_.rbegin()->first);
  for (const NodeId id : ids_) {
    needed = std::max(needed, nodes_.at(id).disk.version());
  }
  for (const NodeId id : ids_) {
    if (SupportedBy(release(id)) < needed) {
      Install(id, Release::kPresent, 0);
    }
    Node& node = nodes_.at(id);
    node.kill_at_commit.reset();
    if (node.terminates) {
      Kill(id);
    }
    FillDisk(id, 0);
    Start(id);
    if (node.disk.rotten() && !node.holes_known) {
      Kill(id);  // a node that reads its chain finds the rot
      Start(id);
    }
  }
}

void World::Pause(NodeId id, Micros duration) {
  Node& node = nodes_.at(id);
  if (!node.replica) {
    return;
  }
  node.paused_until = now_ + duration;
  WakeAt(id, node.paused_until);
}

void World::WakeAt(NodeId id, Micros time) {
  At(time, [this, id, life = nodes_.at(id).life] {
    Node& woken = nodes_.at(id);
    if (woken.replica && woken.life == life && !woken.is_in_turn && now_ >= woken.paused_until) {
      Turn(id);
    }
  });
}

}  // namespace cairn::sim
