#pragma once
// Manages a node's checkpoint files, from kCheckpoint to the move of its base (P1 to P3 in
// docs/internals/consensus.md). It decides which files the driver writes and deletes, and when.
//
//   P1  take   The node applies kCheckpoint, writes the file, and sends the digest in heartbeats.
//   P2  agree  The node applies kPrune. If it lacks the file, it fetches it (installer.h). If its
//              digest differs, its state is wrong, and the replica exits.
//   P3  move   The agreed file becomes the target, and remains so until the base has moved there.
//              So a slow node reaches a base, however fast newer checkpoints are agreed.
//
// Above its base a node keeps at most three files: the target, the agreed and the pending one.

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "api/status_report.h"
#include "core/replica/core.h"
#include "core/replica/disks.h"
#include "core/replica/state_comparison.h"
#include "core/replica/transfer/installer.h"
#include "core/replica/transfer/prune_planner.h"

namespace cairn::replica {

class Pruning {
 public:
  /// No argument is owned.
  Pruning(Core& core, const Disks& disks, Installer& installer, StateComparison& comparison,
          const RecoveredState& recovered);

  /// Returns whether the driver must take a checkpoint of the current state.
  [[nodiscard]] bool OnApplied(const Block& block);
  /// Records a file that the driver has written. A zero digest means that the write failed.
  void OnCheckpointTaken(const HeldFile& file);
  void OnFileFetched(const HeldFile& file) { files_[file.slot] = file; }
  void OnFileLost(Slot slot) { files_.erase(slot); }
  void SetLiveBytes(std::uint64_t bytes) { planner_.SetLiveBytes(bytes); }
  void HoldBase(bool held) { is_base_held_ = held; }
  /// Compares digests, chooses the target, and discards unneeded files. Call once per tick, and
  /// after a change of the files or the base.
  void Update();
  /// Returns the slot of a checkpoint whose local digest differs from the quorum's, or 0.
  [[nodiscard]] Slot mismatch_slot() const { return mismatch_slot_; }

  /// Returns whether the ledger must record the decided slot, even with nothing else to write.
  [[nodiscard]] bool NeedsWrite() const { return target_ && target_->agreed_at > durable_decided_; }
  void OnDurable(Slot decided) { durable_decided_ = decided; }
  /// See StateTransfer::BaseToMove.
  [[nodiscard]] std::optional<Base> BaseToMove() const;

  /// Returns the record that a leader should seal now, if any.
  [[nodiscard]] std::optional<Request> NextRecord();
  /// Returns whether an admin's request to prune up to `slot` must wait for the pending checkpoint.
  [[nodiscard]] bool HasForcedCheckpointFor(Slot slot) const;

  void FillHeartbeat(paxos::Heartbeat* heartbeat) const;
  void FillStatus(api::ReplicaStatus* status) const;

 private:
  struct Target {
    Base base = {};
    Slot agreed_at = 0;
    Micros chosen_at = 0;
  };

  [[nodiscard]] const kv::Retention& retention() const { return core_.machine->retention(); }
  [[nodiscard]] Base AgreedBase() const;
  /// Returns whether the node needs the agreed file, and a peer may have it.
  [[nodiscard]] bool MustFetch() const;
  /// Returns whether the quorum that had this file belongs to an earlier era. A restore or recovery
  /// keeps only the base's file, so no peer could repair a copy that this node wrote in its replay.
  [[nodiscard]] bool IsOrphan(Slot slot, Slot agreed_at) const;
  /// Returns a zero digest if this node lacks the file.
  [[nodiscard]] HeldFile FileAt(Slot slot) const;
  [[nodiscard]] bool HasOrIsWriting(Slot slot) const {
    return files_.contains(slot) || writing_slot_ == slot;
  }
  /// Requires: a checkpoint is pending.
  [[nodiscard]] CheckpointVotes CountVotes() const;
  /// Returns the digest with which this node votes on the pending checkpoint; zeros if none.
  [[nodiscard]] Hash PendingDigest() const;
  /// Finds the nodes whose pending checkpoint differs from a quorum's, this node included.
  void ComparePending();
  void CompareDigest(Slot slot, const Hash& agreed);
  void DiscardUnneeded();
  /// Describes what delays the move to the target. Returns "" if nothing does.
  [[nodiscard]] std::string DescribeMoveDelay() const;
  [[nodiscard]] std::string DescribeWait() const;

  Core& core_;
  const Disks& disks_;
  Installer& installer_;
  StateComparison& comparison_;
  PrunePlanner planner_;
  std::map<Slot, HeldFile> files_;  // The base's file and later ones.
  Slot writing_slot_ = 0;           // 0 while the driver writes no file.
  std::optional<Target> target_;
  Slot durable_decided_;      // The decided slot in the ledger's head.
  Slot distrusted_slot_ = 0;  // The files up to this slot come from a state that was since rebuilt.
  Micros taken_at_ = 0;       // When the driver last finished a file.
  bool is_base_held_ = false;
  Slot mismatch_slot_ = 0;
};

}  // namespace cairn::replica
