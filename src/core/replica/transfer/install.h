#pragma once
// Takes a peer's base in place of blocks that the peers have pruned (P4 in docs/internals/consensus.md).
//
//   1 want      No peer sends the next block, a lost block, or a damaged part of this node's own base,
//               and a peer has a base that covers it. A Fetch makes that peer name its base.
//   2 fetch     The file comes from all peers that have it (file_fetch.h). The node stays with that file
//               while parts arrive, whatever newer bases it hears of.
//   3 store     The driver makes the file durable, and says so.
//   4 look again  If the node has passed the slot meanwhile, or its log holds that block, it only learns
//               the block as decided. Otherwise one write replaces its log by the base (rules.h).
//
// A node that has the blocks, but lacks the agreed checkpoint (pruning.h), takes steps 2 and 3 only.

#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "api/status_report.h"
#include "core/replica/core.h"
#include "core/replica/disks.h"
#include "core/replica/transfer/file_fetch.h"
#include "core/replica/transfer/learner.h"

namespace cairn::replica {

class Install {
 public:
  /// Nothing is owned.
  Install(Core& core, const Disks& disks, const Learner& learner)
      : core_(core), disks_(disks), learner_(learner) {}

  /// Called once a tick.
  void Run();
  void OnBase(NodeId from, const Base& base);
  void OnFetchPart(NodeId from, const FetchPart& ask);
  void OnPart(NodeId from, const Part& part);

  /// Fetches this file while no base is needed; slot 0: none.
  void Want(const Base& agreed) { wanted_ = agreed; }
  /// The driver writes the file of this slot from the node's own state, so that one is not fetched; 0: none.
  void Avoid(Slot slot) { avoided_ = slot; }
  [[nodiscard]] bool Fetches(Slot slot) const {
    return (fetch_ && fetch_->base().slot == slot) || (copy_ && copy_->base().slot == slot);
  }

  // These do what the functions of StateTransfer with the same names say. The first returns a file that is whole.
  [[nodiscard]] std::optional<HeldFile> OnFileStored(Slot slot, BlockPtr block);
  void SetFileBacklog(std::size_t bytes) { backlog_ = bytes; }
  void NoteDamagedBase(checkpoint::IndexPtr index, std::span<const std::size_t> parts);

  /// The ledger's base has moved.
  void OnBaseMoved() { mend_.reset(); }
  /// Drops all that peers have offered and sent.
  void Forget();

  /// Whether a file is durable and waits for step 4.
  [[nodiscard]] bool ready() const { return block_ != nullptr && !disks_.HasNone(); }
  /// Step 4, before the acceptor's changes are taken. True if the node still needs the base: this turn's
  /// write must then go through AddBase.
  [[nodiscard]] bool LookAgain();
  /// `write` holds the changes of this turn, and the head of the log in memory.
  void AddBase(LedgerWrite* write) const;

  /// Whether the peer has lately fetched a base from this node, and has not been heard beyond it since.
  [[nodiscard]] bool ServesInstallOf(NodeId node) const { return served_.contains(node); }

  [[nodiscard]] bool busy() const { return fetch_ || copy_ || mend_; }
  /// Whether it fetches a base above the decided slot.
  [[nodiscard]] bool replaces_log() const {
    return fetch_ && fetch_->base().slot > core_.log().decided();
  }
  void Report(api::ReplicaStatus* status) const;

 private:
  /// A peer's last request for a part of a base above its decided slot.
  struct Served {
    Slot slot = 0;
    Micros at = 0;
  };

  void LearnIfHeld(const Base& base);
  /// Whether a base at this slot would give the node something that it lacks.
  [[nodiscard]] bool Helps(Slot slot) const;
  /// Whether it also has no other way to get that.
  [[nodiscard]] bool Needs(Slot slot) const;
  /// Whether a connected peer says that it can send this decided block.
  [[nodiscard]] bool SomePeerHas(Slot slot) const;
  [[nodiscard]] bool IsStalled(Micros progress_at) const;
  /// Whether no part has come for a while, and all connected peers have a later base, so none has the file.
  [[nodiscard]] bool IsPrunedEverywhere(const FileFetch& fetch) const;
  /// Connected peers that may have a file. Only they get a FetchPart: older programs do not know it.
  [[nodiscard]] std::vector<NodeId> Holders() const;
  [[nodiscard]] bool MayFetch() const;
  void AskForBases();
  void Choose();
  void CopyWanted();
  void Drop();
  void AskForParts();

  Core& core_;
  const Disks& disks_;
  const Learner& learner_;
  std::map<NodeId, Served> served_;
  std::map<NodeId, Base> offers_;  // the last base that each peer has named
  Micros ask_at_ = 0;              // no base is asked for before this time
  Micros begin_at_ = 0;            // no fetch begins before this time
  Micros hindered_at_ = 0;         // when no base could help, or no part could be asked for
  NodeId chosen_ = 0;              // whose offer is fetched
  unsigned setbacks_ = 0;          // files that were given up or could not be stored
  std::optional<FileFetch> fetch_;
  BlockPtr block_;                 // of the fetched file, once that is durable
  std::optional<FileFetch> copy_;  // of the wanted file; never beside fetch_
  Base wanted_;
  Slot avoided_ = 0;
  std::optional<FileFetch> mend_;
  std::size_t backlog_ = 0;
};

}  // namespace cairn::replica
