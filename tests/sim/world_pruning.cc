// Pruning in a world. No record of the chain orders it yet, so the world itself does what P1 to P3 ask
// for: one node takes a checkpoint of its state, the others make the same file by a replay, and once a
// quorum has it, each node moves its base at a time of its own. Installing is the work of the replicas;
// the world is their driver.

#include <algorithm>
#include <string>
#include <utility>

#include "kv/effects_sweep.h"
#include "sim/world.h"

namespace cairn::sim {
namespace {

/// Each one costs a replay at every node.
constexpr std::size_t kMostCheckpoints = 16;
/// The hour for which P3 waits for a peer.
constexpr Micros kLongestHold = 30 * kSecond;

std::string OfNode(NodeId id) { return "node " + std::to_string(id); }

}  // namespace

void World::SchedulePruning() {
  At(now_ + pruning_.random.Between(1, options_.prune_every / (4 * ids_.size())), [this] {
    Random& random = pruning_.random;
    const NodeId id = ids_[random.Below(ids_.size())];
    const Node& node = nodes_.at(id);
    if (node.replica && !node.syncing && now_ >= node.paused_until && !node.machine->paused()) {
      const bool holds = healed_ ? now_ < pruning_.agreed_at + kLongestHold : random.Chance(0.5);
      if (random.Chance(0.2)) {
        ReportDamage(id);
      } else if (pruning_.agreed && !node.disk.HasFile(pruning_.agreed->base.digest) &&
                 node.disk.base_slot() < pruning_.agreed->base.slot) {
        RemakeCheckpoint(id, pruning_.agreed);
      } else if (MoveBase(id, holds)) {
        situations_.Note(Situation::kBaseMoved);
      } else if (pruning_.pending && now_ < pruning_.taken_at + 4 * options_.prune_every) {
        RemakeCheckpoint(id, pruning_.pending);
      } else if (now_ >= pruning_.taken_at + options_.prune_every &&
                 pruning_.taken < kMostCheckpoints) {
        TakeCheckpoint(id);
      }
    }
    SchedulePruning();
  });
}

void World::TakeCheckpoint(NodeId id) {
  const Node& node = nodes_.at(id);
  const Slot slot = node.machine->applied();
  // A closing block needs the effects of the blocks in doubt below it, which no checkpoint has.
  const Slot least = pruning_.agreed ? pruning_.agreed->base.slot + 1 : closing();
  if (slot < least || node.machine->version() < kSecondVersion || node.disk.damaged()) {
    return;
  }
  pruning_.pending = StoreCheckpoint(id, *node.table, slot);
  pruning_.taken_at = now_;
  ++pruning_.taken;
  Agree();
}

void World::RemakeCheckpoint(NodeId id, const CheckpointPtr& wanted) {
  const Node& node = nodes_.at(id);
  const Slot slot = wanted->base.slot;
  if (node.machine->applied() >= slot && !node.disk.HasFile(wanted->base.digest) &&
      !node.disk.damaged()) {
    kv::MemoryTable table = node.disk.base() ? node.disk.base()->table : kv::MemoryTable();
    kv::StateMachine machine = NewMachine(&table);
    while (machine.applied() < slot) {
      machine.Apply(*node.disk.ReadKept(machine.applied() + 1));
    }
    if (StoreCheckpoint(id, table, slot) != wanted) {
      Fail("P2: base and blocks of " + OfNode(id) + " give another checkpoint of slot " +
           std::to_string(slot) + " than another node's state");
    }
  }
  Agree();
}

CheckpointPtr World::StoreCheckpoint(NodeId id, const kv::TableView& table, Slot slot) {
  Disk& disk = nodes_.at(id).disk;
  const Result<CheckpointPtr> file = pruning_.maker.Make(disk, table, slot);
  if (!file.ok()) {
    Fail("P1: " + OfNode(id) + " takes no checkpoint: " + file.status().message());
    return nullptr;
  }
  Trace("checkpoint of slot " + std::to_string(slot) + " at " + std::to_string(id));
  disk.StoreFile(file.value());
  return file.value();
}

void World::Agree() {
  // The quorum that accepts the record of the agreement writes the checkpoint's slot as decided.
  const auto is_ready = [this](NodeId id) {
    return disk(id).HasFile(pruning_.pending->base.digest) &&
           disk(id).head().decided >= pruning_.pending->base.slot;
  };
  if (pruning_.pending &&
      std::cmp_greater_equal(std::ranges::count_if(ids_, is_ready), QuorumOf(ids_.size()))) {
    pruning_.agreed = std::exchange(pruning_.pending, nullptr);
    pruning_.agreed_at = now_;
    pruning_.revisions.insert(pruning_.agreed->revision);
  }
}

bool World::MoveBase(NodeId id, bool holds) {
  Node& node = nodes_.at(id);
  const CheckpointPtr file = pruning_.agreed;
  const Slot slot = file ? file->base.slot : 0;
  if (slot <= node.disk.base_slot() || !node.disk.HasFile(file->base.digest) ||
      std::min(node.disk.head().decided, node.machine->applied()) < slot ||
      node.disk.IsRotten(slot) || (holds && std::ranges::any_of(ids_, [&](NodeId peer) {
                                     return node.replica->Hears(peer) &&
                                            node.replica->LastOf(peer)->decided < slot;
                                   }))) {
    return false;
  }
  Trace("base of " + std::to_string(id) + " moves to slot " + std::to_string(slot));
  node.disk.MoveBase(file);
  node.replica->SetBase(file->base);
  for (kv::EffectsSweep sweep(node.table.get()); !sweep.HasReached(slot);) {
    sweep.Step(slot);
  }
  return true;
}

Revision World::PrunedUpTo(Revision most) const {
  const auto above = pruning_.revisions.upper_bound(most);
  return above == pruning_.revisions.begin() ? 0 : *std::prev(above);
}

// --- the driver of an install

void World::ReportDamage(NodeId id) {
  if (!disk(id).rotten_part()) {
    return;
  }
  Happen(id, [this, id](replica::Replica& replica) {
    if (const std::optional<std::size_t> part = disk(id).rotten_part()) {
      replica.NoteDamagedBase(disk(id).base()->reader.index(), {&*part, 1});
    }
  });
}

void World::WorkOnFiles(NodeId id, const replica::Effects& effects) {
  if (!Up(id)) {
    return;
  }
  for (const replica::ServePart& serve : effects.serve_parts) {
    SayAll(id, {{serve.to, disk(id).Serve(serve.ask)}});
  }
  for (const replica::FileStep& step : effects.file) {
    Store(id, step);
  }
}

void World::Store(NodeId id, const replica::FileStep& step) {
  using Kind = replica::FileStep::Kind;
  Node& node = nodes_.at(id);
  if (step.kind == Kind::kBegin || step.kind == Kind::kDrop) {
    if (node.fetching) {
      situations_.Note(Situation::kFetchedFileDropped);
    }
    node.fetching = step.kind == Kind::kBegin ? std::make_shared<Fetching>() : nullptr;
    return;
  }
  const CheckpointPtr file = pruning_.maker.Find(step.index->digest());
  if (file == nullptr || (step.kind != Kind::kMend && !node.fetching)) {
    return Fail("P4: " + OfNode(id) + " stores a file that nobody has made, or that has not begun");
  }
  if (step.kind == Kind::kFinish) {
    return FinishFile(id, file);
  }
  const checkpoint::Index& index = *file->reader.index();
  if (step.bytes !=
      std::string_view(file->bytes).substr(index.OffsetOf(step.part), index.LengthOf(step.part))) {
    Fail("P4: " + OfNode(id) + " stores a part that is not that of the file");
  } else if (step.kind == Kind::kPart && !node.fetching->insert(step.part).second) {
    Fail("P4: " + OfNode(id) + " stores a part twice");
  } else if (step.kind == Kind::kMend && node.disk.base() == file &&
             node.disk.rotten_part() == step.part) {
    node.disk.RotPart(std::nullopt);
    situations_.Note(Situation::kPartMended);
  }
}

void World::FinishFile(NodeId id, const CheckpointPtr& file) {
  const std::shared_ptr<Fetching> fetching = nodes_.at(id).fetching;
  if (fetching->size() != file->reader.index()->parts()) {
    return Fail("P4: " + OfNode(id) + " finishes a file that lacks parts");
  }
  Random& random = pruning_.random;
  const bool fails = !healed_ && random.Chance(0.05);
  At(now_ + random.Below(random.Chance(0.5) ? 400'000 : 5'000), [=, this] {
    if (nodes_.at(id).fetching != fetching) {
      return;
    }
    Happen(id, [=, this](replica::Replica& replica) {
      if (nodes_.at(id).fetching != fetching) {
        return;
      }
      if (!fails) {
        nodes_.at(id).disk.StoreFile(file);
      }
      replica.OnFileStored(file->base.slot, fails ? nullptr : file->kept.back());
    });
  });
}

void World::CheckNewBase(NodeId id, const replica::LedgerWrite& write) {
  const Node& node = nodes_.at(id);
  const Block& block = *write.base->block;
  const paxos::Acceptor& acceptor = node.replica->acceptor();
  const paxos::Log& log = acceptor.log();
  const bool had_it = block.slot() <= log.decided() || log.Has(block.slot(), block.hash);
  Trace("install the base of slot " + std::to_string(block.slot()) + " at " + std::to_string(id));
  if (!node.disk.HasFile(write.base->digest)) {
    Fail("P4: " + OfNode(id) + " takes a base whose file is not durable");
  } else if (write.head.promised != acceptor.promised() ||
             write.head.accepted != acceptor.accepted()) {
    Fail("P4: the install of " + OfNode(id) + " changes a ballot");
  } else if (had_it && (write.head.tip != log.tip() || write.head.decided < log.decided())) {
    Fail("P4: " + OfNode(id) + " installs a base that it has passed, and drops blocks above it");
  } else if (had_it && node.replica->Report().lost + node.replica->Report().lost_parts == 0) {
    Fail("P4: " + OfNode(id) + " takes a base that it does not need");
  } else if (block.slot() <= node.disk.base_slot() || block.slot() > write.head.decided) {
    Fail("P4: the new base of " + OfNode(id) + " is not above the old one, or not decided");
  }
  situations_.Note(had_it ? Situation::kDamageClosedByABase : Situation::kBaseInstalled);
  if (!had_it && log.tip() > log.decided()) {
    situations_.Note(Situation::kInstallDroppedBlocks);
  }
}

}  // namespace cairn::sim
