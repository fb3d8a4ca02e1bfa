#pragma once
// Fetches the blocks and checkpoint files that a running node lacks, and prunes. It coordinates
// three classes: BlockFetcher fetches decided blocks, Installer fetches a checkpoint in place of
// pruned blocks, and Pruning turns an agreed checkpoint into the base. It stops the replica after
// an install, or if this node's state is wrong (ExitReason).

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <utility>

#include "core/replica/core.h"
#include "core/replica/disks.h"
#include "core/replica/transfer/block_fetcher.h"
#include "core/replica/transfer/installer.h"
#include "core/replica/transfer/pruning.h"

namespace cairn::replica {

class StateTransfer {
 public:
  /// No reference is owned. See BlockFetcher for `on_overruled`.
  StateTransfer(Core& core, const Disks& disks, StateComparison& comparison,
                const RecoveredState& recovered, std::function<void()> on_overruled);

  // Functions for the driver.

  /// Records that a slowly arriving message from the peer last made progress at `time`.
  void OnMessageProgress(NodeId peer, Micros time) { block_fetcher_.OnMessageProgress(peer, time); }
  /// Completes Effects::take with the durable file. A zero digest means that the write failed.
  void OnCheckpointTaken(const HeldFile& file);
  /// Completes FileStep::Kind::kFinish: the slot's file is durable and contains `block`. Pass null
  /// if this or an earlier step has failed; the fetch then restarts after a pause.
  void OnFileStored(Slot slot, BlockPtr block);
  /// Reports that the driver has removed a damaged file above the base.
  void OnFileLost(Slot slot);
  /// Reports damaged parts of the base's file. The replica fetches them (FileStep::Kind::kMend), or
  /// a later checkpoint if no peer has them. May be called repeatedly.
  void OnDamagedBase(checkpoint::IndexPtr index, std::span<const std::size_t> parts) {
    installer_.OnDamagedBase(std::move(index), parts);
  }
  /// Sets the bytes of Effects::file that are not stored yet. A large backlog pauses fetching.
  void SetFileBacklog(std::size_t bytes) { installer_.SetFileBacklog(bytes); }
  /// Sets the estimated size of a checkpoint of the current state.
  void SetLiveBytes(std::uint64_t bytes) { pruning_.SetLiveBytes(bytes); }
  /// Sets whether a backup is reading from this node, which delays a move of the base.
  void HoldBase(bool held) { pruning_.HoldBase(held); }
  /// Returns the checkpoint that may become the base now (P3): its kPrune is durably decided, its
  /// file is here, and no member or backup delays it. The choice stays until SetBase, but may be
  /// delayed again. The driver still waits for the state's writer and archive. Call between turns.
  [[nodiscard]] std::optional<Base> BaseToMove() const {
    return core_.exit_reason ? std::nullopt : pruning_.BaseToMove();
  }
  /// Reports the ledger's new base (P3). Requires: its slot is decided, and not below the old base.
  void SetBase(const Base& base);

  [[nodiscard]] const BlockFetcher& block_fetcher() const { return block_fetcher_; }
  [[nodiscard]] const Installer& installer() const { return installer_; }
  [[nodiscard]] const Pruning& pruning() const { return pruning_; }

  // Functions for the replica.

  void Tick();
  /// Drops everything that peers have offered and sent.
  void Reset();
  void OnFetch(NodeId from, const paxos::Fetch& fetch) { block_fetcher_.OnFetch(from, fetch); }
  /// Returns whether the decided slot has advanced.
  bool OnBlocks(NodeId from, const paxos::Blocks& blocks) {
    return block_fetcher_.OnBlocks(from, blocks);
  }
  void OnBase(NodeId from, const Base& base);
  void OnFetchPart(NodeId from, const FetchPart& ask) { installer_.OnFetchPart(from, ask); }
  void OnPart(NodeId from, const Part& part) { installer_.OnPart(from, part); }
  void SetInSync(bool in_sync) { block_fetcher_.SetInSync(in_sync); }
  void OnBehindSent() { block_fetcher_.OnBehindSent(); }
  void FetchForCandidate(NodeId node) { block_fetcher_.FetchForCandidate(node); }
  [[nodiscard]] std::optional<Request> NextRecord() { return pruning_.NextRecord(); }

  /// Returns whether this turn needs a write. Call it before the acceptor's changes are taken.
  [[nodiscard]] bool PrepareWrite();
  /// Adds repaired blocks and a new base to this turn's write, which has the acceptor's changes.
  void CompleteWrite();
  void OnDurable(Slot decided) { pruning_.OnDurable(decided); }
  /// Returns whether the driver must take a checkpoint of the current state.
  [[nodiscard]] bool OnApplied(const Block& block);
  void AfterApply() { block_fetcher_.OnApplied(); }
  [[nodiscard]] bool HasWork() const { return installer_.ready() || pruning_.NeedsWrite(); }
  [[nodiscard]] bool busy() const { return block_fetcher_.busy() || installer_.busy(); }

 private:
  void RunPruning();
  void ExitIfStateIsWrong();

  Core& core_;
  BlockFetcher block_fetcher_;
  Installer installer_;
  Pruning pruning_;
};

}  // namespace cairn::replica
