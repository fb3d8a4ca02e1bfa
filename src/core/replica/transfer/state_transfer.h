#pragma once
// Gets the blocks and checkpoint files that a running node lacks, and prunes. It owns the three classes
// that do the work, and keeps them in step: Learner fetches decided blocks, Install fetches a checkpoint in
// place of pruned blocks, and Pruning turns an agreed checkpoint into the base. It stops the replica after an
// install, and if this node's state is wrong (ExitReason).

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <utility>

#include "core/replica/core.h"
#include "core/replica/disks.h"
#include "core/replica/transfer/install.h"
#include "core/replica/transfer/learner.h"
#include "core/replica/transfer/pruning.h"

namespace cairn::replica {

class StateTransfer {
 public:
  /// `core` and `disks` are not owned. Learner explains `on_overruled`.
  StateTransfer(Core& core, const Disks& disks, const Recovered& recovered,
                std::function<void()> on_overruled);

  // --- for the driver

  /// A message of the peer is arriving slowly, and last made progress at that time.
  void NoteArriving(NodeId peer, Micros at) { learner_.NoteArriving(peer, at); }
  /// Ends Effects::take with the durable file. An empty digest reports that there is none.
  void OnCheckpointTaken(const HeldFile& file);
  /// Ends FileStep::Kind::kFinish: the file of this slot is durable, and `block` is the one that it has for
  /// that slot. Null reports that this or an earlier step has failed: the fetch begins anew after a pause.
  void OnFileStored(Slot slot, BlockPtr block);
  /// A file above the base has turned out to be damaged, and the driver has removed it.
  void OnFileLost(Slot slot);
  /// These parts of the base's file are damaged. The replica fetches them (FileStep::Kind::kMend), or a
  /// later checkpoint if no peer has them. The call may be repeated.
  void NoteDamagedBase(checkpoint::IndexPtr index, std::span<const std::size_t> parts) {
    install_.NoteDamagedBase(std::move(index), parts);
  }
  /// Bytes of Effects::file that the driver has not stored yet. While they are many, no part is asked for.
  void SetFileBacklog(std::size_t bytes) { install_.SetFileBacklog(bytes); }
  /// Sets about how large a checkpoint of the present state would be.
  void SetLiveBytes(std::uint64_t bytes) { pruning_.SetLiveBytes(bytes); }
  /// Sets whether a backup reads from this node, and so holds the base back.
  void HoldBase(bool held) { pruning_.HoldBase(held); }
  /// P3: the checkpoint that may become the base now. Its kPrune is durably decided, its file is here, and
  /// no member or backup holds it back. It stays the same until SetBase, but may be held back again. The
  /// driver still waits for the state's writer and the archive. Ask between two turns.
  [[nodiscard]] std::optional<Base> BaseToMove() const {
    return core_.exit_reason ? std::nullopt : pruning_.BaseToMove();
  }
  /// P3: the ledger has this base now. Requires: its slot is decided, and not below that of the old base.
  void SetBase(const Base& base);

  [[nodiscard]] const Learner& learner() const { return learner_; }
  [[nodiscard]] const Install& install() const { return install_; }
  [[nodiscard]] const Pruning& pruning() const { return pruning_; }

  // --- for the replica

  void Tick();
  /// Drops all that peers have offered and sent.
  void Forget();
  void OnFetch(NodeId from, const paxos::Fetch& fetch) { learner_.OnFetch(from, fetch); }
  /// Returns whether more is decided now.
  bool OnBlocks(NodeId from, const paxos::Blocks& blocks) {
    return learner_.OnBlocks(from, blocks);
  }
  void OnBase(NodeId from, const Base& base);
  void OnFetchPart(NodeId from, const FetchPart& ask) { install_.OnFetchPart(from, ask); }
  void OnPart(NodeId from, const Part& part) { install_.OnPart(from, part); }
  void SetInStep(bool in_step) { learner_.SetInStep(in_step); }
  void OnBehindSent() { learner_.OnBehindSent(); }
  void FetchForCandidate(NodeId node) { learner_.FetchForCandidate(node); }
  [[nodiscard]] std::optional<Request> NextRecord() { return pruning_.NextRecord(); }

  /// Returns whether this turn needs a write. Call it before the acceptor's changes are taken.
  [[nodiscard]] bool PrepareWrite();
  /// Adds repaired blocks and a new base to this turn's write, which has the acceptor's changes.
  void CompleteWrite();
  void OnDurable(Slot decided) { pruning_.OnDurable(decided); }
  /// Returns whether the driver must take a checkpoint of the state as it is now.
  [[nodiscard]] bool OnApplied(const Block& block);
  void AfterApply() { learner_.OnApplied(); }
  [[nodiscard]] bool HasWork() const { return install_.ready() || pruning_.NeedsWrite(); }
  [[nodiscard]] bool busy() const { return learner_.busy() || install_.busy(); }

 private:
  void RunPruning();
  void ExitIfStateIsWrong();

  Core& core_;
  Learner learner_;
  Install install_;
  Pruning pruning_;
};

}  // namespace cairn::replica
