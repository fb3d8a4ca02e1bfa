#pragma once
// A node's checkpoint files, from kCheckpoint to the move of its base (P1 to P3 in
// docs/internals/consensus.md). The driver writes and deletes the files; this class says which, and when.
//
//   P1  take     The node applies kCheckpoint. It writes the file, and its heartbeats name the digest.
//   P2  agree    It applies kPrune. Without the file it fetches that (install.h). With another digest its
//                state is wrong, and its life ends.
//   P3  move     The agreed file becomes the target, and stays that until the base is there. So a slow
//                node reaches a base, however fast newer checkpoints are agreed.
//
// Above its base a node keeps three files at most: the target, the agreed one and the pending one.

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "api/status_report.h"
#include "core/replica/core.h"
#include "core/replica/disks.h"
#include "core/replica/transfer/install.h"
#include "core/replica/transfer/prune_planner.h"

namespace cairn::replica {

class Pruning {
 public:
  /// Nothing is owned.
  Pruning(Core& core, const Disks& disks, Install& install, const Recovered& recovered);

  /// Returns whether the driver must take a checkpoint of the state as it is now.
  [[nodiscard]] bool OnApplied(const Block& block);
  /// The driver has written a file; without a digest it has failed.
  void OnTaken(const HeldFile& file);
  void OnFetched(const HeldFile& file) { files_[file.slot] = file; }
  void OnLost(Slot slot) { files_.erase(slot); }
  void SetLiveBytes(std::uint64_t bytes) { planner_.SetLiveBytes(bytes); }
  void HoldBase(bool held) { held_ = held; }
  /// Compares digests, chooses the target, and gives up the files that nobody needs. Call it once a tick,
  /// and after a change of the files or the base.
  void Run();
  /// The slot of a checkpoint at which this node's digest is not the quorum's; 0: there is none.
  [[nodiscard]] Slot differs() const { return differs_; }

  /// Whether the ledger must record the decided slot, even if there is no other reason to write.
  [[nodiscard]] bool NeedsWrite() const { return target_ && target_->agreed_at > durable_; }
  void OnDurable(Slot decided) { durable_ = decided; }
  /// See StateTransfer::BaseToMove.
  [[nodiscard]] std::optional<Base> BaseToMove() const;

  /// The record that a leader should seal now, if any.
  [[nodiscard]] std::optional<Request> NextRecord();
  /// Whether an admin's order for the blocks up to `slot` must wait for the pending checkpoint.
  [[nodiscard]] bool HasOrderFor(Slot slot) const;

  void Tell(paxos::Heartbeat* heartbeat) const;
  void Report(api::ReplicaStatus* status) const;

 private:
  struct Target {
    Base base = {};
    Slot agreed_at = 0;
    Micros since = 0;
  };

  [[nodiscard]] const kv::Retention& retention() const { return core_.machine->retention(); }
  [[nodiscard]] Base Agreed() const;
  /// Whether the node needs the agreed file, and a peer may have it.
  [[nodiscard]] bool MustFetch() const;
  /// Whether the quorum that had this file was lost with an earlier era. A restore or recovery keeps no
  /// file but that of the base, so no peer could repair a copy that this node has written in its replay.
  [[nodiscard]] bool IsOrphan(Slot slot, Slot agreed_at) const;
  /// Without a digest if the file is not here.
  [[nodiscard]] HeldFile FileAt(Slot slot) const;
  [[nodiscard]] bool HasOrTakes(Slot slot) const {
    return files_.contains(slot) || taking_ == slot;
  }
  /// Requires: a checkpoint is pending.
  [[nodiscard]] CheckpointVotes Votes() const;
  void Compare(Slot slot, const Hash& agreed);
  void DiscardUnneeded();
  /// What holds the target back; empty if nothing does.
  [[nodiscard]] std::string Holdback() const;
  [[nodiscard]] std::string Waits() const;

  Core& core_;
  const Disks& disks_;
  Install& install_;
  PrunePlanner planner_;
  std::map<Slot, HeldFile> files_;  // from the base on
  Slot taking_ = 0;                 // 0: the driver writes no file
  std::optional<Target> target_;
  Slot durable_;  // the decided slot in the ledger's head
  bool held_ = false;
  Slot differs_ = 0;
};

}  // namespace cairn::replica
