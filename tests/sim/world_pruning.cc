// The driver of P1 to P3 in a world, and their rules as far as they concern disks. replay.cc checks that the
// records follow the policy.

#include <algorithm>
#include <set>
#include <span>
#include <string>
#include <utility>

#include "core/kv/effects_sweep.h"
#include "sim/describe.h"
#include "sim/process.h"
#include "sim/replay.h"
#include "sim/world.h"

namespace cairn::sim {
namespace {

/// The last kPrune in these blocks that `fits`.
template <typename Fits>
std::optional<PruneRecord> LastPruneIn(std::span<const BlockPtr> blocks, const Fits& fits) {
  for (auto block = blocks.rbegin(); block != blocks.rend(); ++block) {
    for (const Request& request : (*block)->requests) {
      if (const std::optional<PruneRecord> record = ParsePruneRequest(request);
          record && fits(*record)) {
        return record;
      }
    }
  }
  return std::nullopt;
}

/// Whether one of the blocks has agreed on the file.
bool AgreesOn(std::span<const BlockPtr> blocks, const replica::Base& base) {
  const auto names_it = [&base](const PruneRecord& record) {
    return record.slot == base.slot && record.digest == base.digest;
  };
  return LastPruneIn(blocks, names_it).has_value();
}

/// The time of work in the background: mostly less than a round of messages, or many heartbeats.
Micros WorkTime(Random& random) { return random.Below(random.Chance(0.4) ? 400'000 : 5'000); }

}  // namespace

// --- admins

bool World::Retain(NodeId id, const RetentionPolicy& policy, OnAnswer on_answer) {
  const api::ManageCall call{.kind = api::ManageCall::Kind::kRetain, .policy = policy};
  return Manage(id, call, [this, policy, done = std::move(on_answer)](const api::Answer& answer) {
    const auto sets_it = [&policy](const BlockPtr& block) {
      return std::ranges::any_of(
          block->requests, [&](const Request& one) { return ParseRetainRequest(one) == policy; });
    };
    if (answer.code == Code::kOk && policy != RetentionPolicy() &&
        std::ranges::none_of(invariants_.chain(), sets_it)) {
      Fail("B: a policy is acknowledged, and not decided");
    }
    done(answer);
  });
}

bool World::Prune(NodeId id, Slot slot, OnAnswer on_answer) {
  pruning_.ordered = true;
  const api::ManageCall call{.kind = api::ManageCall::Kind::kPrune, .slot = slot};
  return Manage(id, call, [this, call, done = std::move(on_answer)](const api::Answer& answer) {
    if (answer.code == Code::kOk && (answer.slot <= call.slot || answer.slot > NewestAgreed())) {
      Fail("B: `prune` is acknowledged, and no later checkpoint is agreed");
    }
    done(answer);
  });
}

// --- the driver

void World::WorkOnCheckpoints(NodeId id, const replica::Effects& effects) {
  Node& node = nodes_.at(id);
  for (const Slot slot : effects.discard) {
    Discard(id, slot);
  }
  if (effects.take != 0) {
    TakeCheckpoint(id, effects.take);
  }
  node.replica->transfer().HoldBase(now_ < node.backup_until);
  if (const std::optional<replica::Base> base = node.replica->transfer().BaseToMove()) {
    if (!node.move_at) {
      node.move_at = now_ + (pruning_.random.Chance(0.5) ? 0 : WorkTime(pruning_.random));
    }
    if (now_ >= *node.move_at && !node.machine->paused() &&
        base->slot <= node.process->calls().index().HighestBase()) {
      node.move_at.reset();
      MoveBase(id, *base);
    }
  }
}

void World::TakeCheckpoint(NodeId id, Slot slot) {
  Node& node = nodes_.at(id);
  if (node.machine->applied() != slot || node.machine->paused()) {
    return Fail("P1: " + NodeInWords(id) + " takes the checkpoint of slot " + std::to_string(slot) +
                " from the state of another slot");
  }
  const Result<CheckpointPtr> made = pruning_.maker.Make(node.disk, *node.table, slot);
  if (!made.ok()) {
    return Fail("P1: " + NodeInWords(id) + " takes no checkpoint: " + made.status().message());
  }
  const auto is_rotten = [&node](const BlockPtr& block) {
    return node.disk.IsRotten(block->slot());
  };
  const bool fails = std::ranges::any_of(made.value()->kept, is_rotten) ||
                     (!healed_ && pruning_.random.Chance(0.05));
  node.taking = std::make_shared<Slot>(slot);
  At(now_ + WorkTime(pruning_.random), [=, this, file = made.value(), taking = node.taking] {
    if (nodes_.at(id).taking != taking) {
      return;
    }
    const auto& retention = machine(id).retention();
    if (const Slot last = std::max(retention.pending.slot, retention.agreed.slot);
        id == pruning_.spoiled && last > slot) {
      pruning_.skipped_by_spoiled = last;
    }
    const bool is_stored = !fails && nodes_.at(id).room != replica::DiskSpace::kExhausted;
    situations_.Note(is_stored ? Situation::kCheckpointTaken : Situation::kCheckpointFailed);
    if (is_stored) {
      StoreFile(id, file);
    }
    Happen(id, [=, this](replica::Replica& replica) {
      if (nodes_.at(id).taking == taking) {
        nodes_.at(id).taking.reset();
        const bool is_there = is_stored && disk(id).FileAt(slot) == file;
        replica.transfer().OnCheckpointTaken(is_there ? file->held : replica::HeldFile{slot});
      }
    });
  });
}

void World::StoreFile(NodeId id, const CheckpointPtr& file) {
  const Slot slot = file->base.slot;
  Trace("checkpoint of slot " + std::to_string(slot) + " at " + std::to_string(id));
  nodes_.at(id).disk.StoreFile(file);
  pruning_.holders[file->base.digest].insert(IdOf(id));
  if (healed_ || !pruning_.random.Chance(0.03)) {
    return;
  }
  // The fetch for an install has just checked each part, and its write follows at once.
  const auto lose = [=, this](replica::Replica& replica) {
    if (disk(id).FileAt(slot) == file && disk(id).base_slot() < slot &&
        machine(id).applied() >= slot && replica.Report().installs == 0 && !healed_) {
      Trace("the checkpoint of slot " + std::to_string(slot) + " rots at " + std::to_string(id));
      situations_.Note(Situation::kCheckpointLost);
      nodes_.at(id).disk.RemoveFile(slot);
      replica.transfer().OnFileLost(slot);
    }
  };
  At(now_ + 1 + WorkTime(pruning_.random), [this, id, lose] {
    if (Up(id)) {
      Happen(id, lose);
    }
  });
}

void World::Discard(NodeId id, Slot slot) {
  Node& node = nodes_.at(id);
  if (slot <= node.disk.base_slot()) {
    return Fail("P3: " + NodeInWords(id) + " deletes the file of its base");
  }
  const bool is_unreported = node.taking && *node.taking == slot;
  if (is_unreported) {
    node.taking.reset();
  }
  const CheckpointPtr file = node.disk.FileAt(slot);
  if (file == nullptr) {
    return;
  }
  situations_.Note(Situation::kCheckpointDiscarded);
  node.disk.RemoveFile(slot);
  if (!IsCopy(id) && slot >= NewestAgreed()) {
    std::set<NodeId>& holders = pruning_.holders[file->base.digest];
    holders.erase(id);
    // No leader has counted a file that the driver has not reported, so a quorum must remain without it.
    // If the file was agreed before a restore, that quorum was lost with its era (Pruning::IsOrphan).
    const bool is_orphan = AgreesOn(std::span(invariants_.chain()).first(closing()), file->base);
    const bool is_spare = is_unreported && (is_orphan || roll().IsQuorumSince(slot, holders));
    if (!is_spare && AgreesOn(invariants_.chain(), file->base)) {
      Fail("P2: " + NodeInWords(id) + " deletes the newest agreed checkpoint");
    }
  }
}

void World::MoveBase(NodeId id, const replica::Base& base) {
  Node& node = nodes_.at(id);
  Trace("base of " + std::to_string(id) + " moves to slot " + std::to_string(base.slot));
  const CheckpointPtr file = node.disk.FileAt(base.slot);
  // A state that has survived shows durably that its blocks are decided.
  const Slot durable = std::max(node.disk.head().decided, node.decided_at_start);
  if (file == nullptr || file->base != base) {
    return Fail("P3: " + NodeInWords(id) + " takes a base whose file is not durable");
  }
  if (base.slot <= node.disk.base_slot() || base.slot > node.disk.head().decided ||
      !AgreesOn(std::span(node.disk.blocks()).first(durable + 1), base)) {
    return Fail("P3: " + NodeInWords(id) + " prunes on a kPrune that is not durably decided");
  }
  if (node.disk.era() == era_hash_ && base.slot > pruning_.greatest_base) {
    if (AgreesOn(std::span(invariants_.chain()).first(closing()), base)) {
      return Fail("P3: " + NodeInWords(id) + " prunes to a file that its peers lost in a restore");
    }
    pruning_.greatest_base = base.slot;
  }
  CheckBase(id, *file);
  situations_.Note(Situation::kBaseMoved);
  if (node.room != replica::DiskSpace::kAvailable) {
    situations_.Note(Situation::kBaseMovedOnAFullDisk);
  }
  node.disk.MoveBase(file);
  if (!healed_ && !IsCopy(id) && pruning_.random.Chance(0.03)) {
    return KillFor(id, 50'000);
  }
  node.replica->transfer().SetBase(base);
  for (kv::EffectsSweep sweep(node.table.get()); !sweep.HasReached(base.slot);) {
    sweep.Step(base.slot);
  }
}

void World::Quarantine(NodeId id, Slot slot) {
  Node& node = nodes_.at(id);
  const CheckpointPtr file = node.disk.FileAt(slot);
  const bool is_outvoted = node.replica->comparison().is_outvoted();
  const NodeId contester = node.replica->comparison().contested_by();
  const bool has_stray_row = node.table->Get(kStrayRow).has_value();
  Trace("quarantine the state of " + std::to_string(id));
  Kill(id);
  if (IsCopy(id)) {
    return;
  }
  if (pruning_.is_majority_spoiled) {
    Trace("a wrong majority may outvote any node");
  } else if (slot == 0 && is_outvoted) {
    // C4: a state that goes wrong right after its rebuild makes the other nodes rebuild once.
    if (!has_stray_row && (contester == 0 || contester != pruning_.spoiled)) {
      return Fail("C3: " + NodeInWords(id) + " is outvoted, and its state is right");
    }
    situations_.Note(Situation::kOutvotedInComparison);
  } else if (slot == 0 && has_stray_row && stray_ == 0 && suspects_.test(id)) {
    Trace("a proof has shown the key of AddStrayKey");
  } else if (slot == 0) {
    // A node whose own questions are falsified gets the answers to other questions.
    if (stray_ != 0 ? std::exchange(stray_, 0) != id : !suspects_.all()) {
      return Fail("S2: " + NodeInWords(id) + " rebuilds a state that is right");
    }
  } else if (pruning_.spoiled != id || (file != nullptr && !file->table.Get(kStrayRow))) {
    return Fail("P2: " + NodeInWords(id) + " has another digest of slot " + std::to_string(slot) +
                " than the quorum, and nothing has spoiled its state");
  }
  situations_.Note(Situation::kWrongStateFound);
  node.left = {};
  node.is_quarantined = true;
  if (healed_ || pruning_.random.Chance(0.8)) {  // else it crashes between the two steps
    node.disk.RemoveFile(slot);
  }
  At(now_ + pruning_.random.Below(100'000), [this, id] { Start(id); });
}

// --- the rules

void World::CheckRecords(NodeId id, const Block& block) {
  for (const Request& request : block.requests) {
    if (request.op == Op::kCheckpoint && !pruning_.ordered &&
        ParseCheckpointRequest(request) != CheckpointRecord()) {
      Fail("P1: " + NodeInWords(id) + " orders a checkpoint, and nobody has asked");
    }
    // Only the node that has sealed the block sees it first.
    if (request.op == Op::kMembers && changes_.seen.insert(block.hash).second) {
      CheckChange(id, block, ParseMembersRequest(request).value_or(MembersRecord()));
    }
    const std::optional<PruneRecord> prune = ParsePruneRequest(request);
    if (!prune || !pruning_.checked.insert(block.hash).second) {
      continue;
    }
    // The others may have given the file up by a block that an overtaken leader lacks. Its own block can
    // then never be decided.
    const Slot last = std::min(block.slot(), decided());
    if (!replica(id).acceptor().log().Has(last, invariants_.chain()[last]->hash) &&
        last >= replica(id).acceptor().log().decided()) {
      continue;
    }
    const std::set<NodeId>& holders = pruning_.holders[prune->digest];
    // The roll learns only at the end of this turn of a change that the leader has just decided.
    const Members& table = replica(id).members();
    const auto votes = [&table](NodeId node) { return table.HasVoter(node); };
    const bool is_new_quorum =
        table.changed_slot > decided() &&
        2 * static_cast<std::size_t>(std::ranges::count_if(holders, votes)) > table.CountVoters();
    if (!is_new_quorum && !roll().IsQuorumSince(prune->slot, holders)) {
      Fail("P2: " + NodeInWords(id) + " seals a kPrune whose file no quorum has");
    }
  }
}

void World::CheckBase(NodeId id, const Checkpoint& file) {
  pruning_.revisions.insert(file.revision);
  if (IsCopy(id)) {
    return;
  }
  const Slot slot = file.base.slot;
  if (!AgreesOn(invariants_.chain(), file.base)) {
    Fail("P3: the chain has not agreed on the base of " + NodeInWords(id));
  } else if (!roll().IsQuorumSince(slot, pruning_.holders[file.base.digest])) {
    Fail("P3: " + NodeInWords(id) + " prunes up to a slot whose file no quorum has");
  }
  eras_.back().tables.push_back({slot, id, DigestOf(file.table, slot), slot});
}

Slot World::NewestAgreed() const {
  const auto is_any = [](const PruneRecord& /*record*/) { return true; };
  return LastPruneIn(invariants_.chain(), is_any).value_or(PruneRecord()).slot;
}

Revision World::PrunedUpTo(Revision most) const {
  const auto above = pruning_.revisions.upper_bound(most);
  return above == pruning_.revisions.begin() ? 0 : *std::prev(above);
}

}  // namespace cairn::sim
