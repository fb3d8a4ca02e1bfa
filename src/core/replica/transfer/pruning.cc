#include "core/replica/transfer/pruning.h"

#include <utility>
#include <vector>

namespace cairn::replica {

Pruning::Pruning(Core& core, const Disks& disks, Installer& installer, StateComparison& comparison,
                 const RecoveredState& recovered)
    : core_(core),
      disks_(disks),
      installer_(installer),
      comparison_(comparison),
      planner_(core, disks, recovered.block_bytes),
      durable_decided_(recovered.head.decided) {
  for (const HeldFile& file : recovered.files) {
    files_[file.slot] = file;
    distrusted_slot_ = recovered.is_rebuilt ? std::max(distrusted_slot_, file.slot) : 0;
  }
}

bool Pruning::OnApplied(const Block& block) {
  const Slot slot = block.slot();
  planner_.OnApplied(block);
  if (retention().agreed_at != slot && retention().pending.slot != slot) {
    return false;
  }
  Update();
  // A file that is still being written is the target, which has priority. A checkpoint below a
  // peer's base is outdated.
  if (retention().pending.slot != slot || mismatch_slot_ != 0 || writing_slot_ != 0 ||
      files_.contains(slot) || installer_.IsFetching(slot) || core_.MaxPeerBase() > slot ||
      disks_.IsExhausted()) {
    return false;
  }
  writing_slot_ = slot;
  installer_.SetWritingSlot(writing_slot_);
  return true;
}

void Pruning::OnCheckpointTaken(const HeldFile& file) {
  if (writing_slot_ == file.slot) {
    writing_slot_ = 0;
  }
  if (!file.digest.IsZero()) {
    files_[file.slot] = file;
    taken_at_ = core_.now;
    // The file may have been finished just after it was discarded. Update decides again.
    std::erase(core_.effects.discard, file.slot);
  }
}

void Pruning::Update() {
  const Slot base = core_.base.slot;
  files_.erase(files_.begin(), files_.lower_bound(base));
  if (target_ && (target_->base.slot <= base || !HasOrIsWriting(target_->base.slot) ||
                  IsOrphan(target_->base.slot, target_->agreed_at))) {
    target_.reset();
  }
  const Base agreed = AgreedBase();
  if (!target_ && agreed.slot > base && HasOrIsWriting(agreed.slot) &&
      !IsOrphan(agreed.slot, retention().agreed_at)) {
    target_ = Target{agreed, retention().agreed_at, core_.now};
  }
  CompareDigest(agreed.slot, agreed.digest);
  if (target_) {
    CompareDigest(target_->base.slot, target_->base.digest);
  }
  ComparePending();
  if (mismatch_slot_ != 0) {
    return;
  }
  DiscardUnneeded();
  installer_.SetWantedFile(MustFetch() ? agreed : Base{});
  installer_.SetWritingSlot(writing_slot_);
}

void Pruning::ComparePending() {
  const Slot pending = retention().pending.slot;
  const CheckpointVotes votes = pending != 0 ? CountVotes() : CheckpointVotes{};
  if (pending == 0 || !votes.IsAgreed()) {
    return;
  }
  for (const Member& member : core_.members().entries) {
    const paxos::Heartbeat* const last = core_.election.Last(member.id);
    if (core_.election.Heard(member.id, core_.now) && last->checkpoint == pending &&
        !last->digest.IsZero() && last->digest != votes.digest) {
      comparison_.OnCheckpointDiffers(member.id, pending);
    }
  }
  // This node stops only after its heartbeats have shown its digest, so that the others don't prune.
  if (core_.now >= taken_at_ + 2 * core_.options.timing.heartbeat) {
    CompareDigest(pending, votes.digest);
  }
}

Hash Pruning::PendingDigest() const {
  const Slot pending = retention().pending.slot;
  return pending > distrusted_slot_ ? FileAt(pending).digest : Hash{};
}

bool Pruning::MustFetch() const {
  const Slot slot = retention().agreed.slot;
  return slot > core_.base.slot && !HasOrIsWriting(slot) && core_.MaxPeerBase() <= slot &&
         !IsOrphan(slot, retention().agreed_at);
}

bool Pruning::IsOrphan(Slot slot, Slot agreed_at) const {
  const std::vector<kv::Skip>& skips = core_.machine->skips().all();
  return !skips.empty() && skips.back().slot >= agreed_at && core_.MaxPeerBase() < slot;
}

void Pruning::CompareDigest(Slot slot, const Hash& agreed) {
  const auto file = files_.find(slot);
  if (slot > core_.base.slot && file != files_.end() && file->second.digest != agreed) {
    mismatch_slot_ = slot;
  }
}

void Pruning::DiscardUnneeded() {
  // A file above the applied slot, from an earlier process run or a peer, may be needed later.
  const auto is_needed = [this](Slot slot) {
    return slot <= core_.base.slot || slot > core_.machine->applied() ||
           slot == retention().pending.slot || slot == retention().agreed.slot ||
           (target_ && slot == target_->base.slot) || installer_.IsFetching(slot);
  };
  std::erase_if(files_, [&](const auto& file) {
    const bool is_discarded = !is_needed(file.first);
    if (is_discarded) {
      core_.effects.discard.push_back(file.first);
    }
    return is_discarded;
  });
  // The driver writes one file at a time, and only the target outranks the pending checkpoint. If
  // none is pending, finish the agreed file: a fetched copy would not test this node's state.
  const bool is_target = target_ && writing_slot_ == target_->base.slot;
  const Slot next = retention().pending.slot != 0 ? retention().pending.slot : AgreedBase().slot;
  if (writing_slot_ != 0 && writing_slot_ != next && !is_target) {
    core_.effects.discard.push_back(std::exchange(writing_slot_, 0));
  }
}

std::optional<Base> Pruning::BaseToMove() const {
  if (!target_ || !files_.contains(target_->base.slot) || NeedsWrite() ||
      !DescribeMoveDelay().empty()) {
    return std::nullopt;
  }
  return target_->base;
}

std::string Pruning::DescribeMoveDelay() const {
  // A node that catches up may not have applied the restore that makes its target an orphan. A
  // voter has applied it, because a restore replaces all incarnations.
  const bool is_voter =
      core_.machine->members().IsVoter(core_.options.self, core_.options.incarnation);
  if (is_voter ? IsOrphan(target_->base.slot, target_->agreed_at)
               : core_.MaxPeerBase() < target_->base.slot) {
    return "another node to prune to slot " + std::to_string(target_->base.slot);
  }
  if (!disks_.HasFreeSpace() || core_.now - target_->chosen_at >= core_.options.base_move_timeout) {
    return {};
  }
  // Wait for lagging peers, which would otherwise have to install one checkpoint after another.
  // Waiting does not help a release that is too old, nor a full disk, which takes no block until a
  // peer's base moves. A peer is disconnected while it restarts from a base that it has installed.
  for (const NodeId node : core_.election.peers()) {
    const paxos::Heartbeat* const last = core_.election.Last(node);
    const bool is_behind = core_.election.Linked(node, core_.now)
                               ? last->decided < target_->base.slot && !last->full &&
                                     last->speaks >= target_->base.version
                               : installer_.IsServingInstall(node);
    if (is_behind) {
      return "node " + std::to_string(node) + " to reach slot " +
             std::to_string(target_->base.slot);
    }
  }
  return is_base_held_ ? "a backup to end" : "";
}

std::optional<Request> Pruning::NextRecord() {
  std::optional<Request> record;
  const Slot last =
      files_.contains(retention().agreed.slot) ? retention().agreed.slot : core_.base.slot;
  if (retention().pending.slot != 0) {
    ComparePending();
    record = planner_.NextRecordForPending(CountVotes());
  } else if (planner_.IsDue(FileAt(last).bytes)) {
    record = MakeCheckpointRequest();
  }
  return record && !HasUnappliedRetentionRecord(core_) ? record : std::nullopt;
}

bool Pruning::HasForcedCheckpointFor(Slot slot) const {
  // Let an earlier request that makes progress finish, or requests could replace each other
  // forever.
  return retention().forced && (retention().pending.slot > slot || CountVotes().MayAgree());
}

Base Pruning::AgreedBase() const {
  const kv::Checkpoint& agreed = retention().agreed;
  return {agreed.slot, agreed.hash, retention().digest, agreed.version};
}

HeldFile Pruning::FileAt(Slot slot) const {
  const auto file = files_.find(slot);
  return file != files_.end() ? file->second : HeldFile{};
}

CheckpointVotes Pruning::CountVotes() const {
  const Slot pending = retention().pending.slot;
  CheckpointVotes votes = CountCheckpointVotes(core_, PendingDigest(), writing_slot_ == pending);
  votes.states_differ =
      comparison_.HasDifference() || (!PendingDigest().IsZero() && PendingDigest() != votes.digest);
  return votes;
}

void Pruning::FillHeartbeat(paxos::Heartbeat* heartbeat) const {
  heartbeat->checkpoint = retention().pending.slot;
  heartbeat->digest = PendingDigest();
  heartbeat->taking = writing_slot_ != 0 && writing_slot_ == heartbeat->checkpoint;
}

std::string Pruning::DescribeWait() const {
  if (target_) {
    return files_.contains(target_->base.slot)
               ? DescribeMoveDelay()
               : "this node to write the checkpoint of slot " + std::to_string(target_->base.slot);
  }
  if (MustFetch()) {
    return "this node to fetch the checkpoint of slot " + std::to_string(retention().agreed.slot);
  }
  return retention().pending.slot != 0 ? planner_.DescribeWait(CountVotes()) : "";
}

void Pruning::FillStatus(api::ReplicaStatus* status) const {
  status->policy = retention().policy;
  status->pending = retention().pending.slot;
  status->agreed = retention().agreed.slot;
  status->pending_bytes = FileAt(status->pending).bytes;
  status->base_bytes = FileAt(core_.base.slot).bytes;
  status->pruning_waits = DescribeWait();
}

}  // namespace cairn::replica
