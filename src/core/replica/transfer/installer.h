#pragma once
// Installs a peer's base in place of blocks that the peers have pruned (P4 in
// docs/internals/consensus.md).
//
// 1. Discover: no peer sends the next block, a lost block, or a damaged part of this node's base,
//    but a peer has a base that covers it. That peer answers a Fetch with its base.
// 2. Fetch: the file comes from all peers that have it (file_fetch.h). While parts keep arriving,
//    the node ignores newer bases.
// 3. Store: the driver makes the file durable, and calls OnFileStored.
// 4. Confirm: if the node has passed the slot meanwhile, or its log holds that block, it only
//    learns that the block is decided. Otherwise one write replaces its log with the base
//    (rules.h).
//
// A node that has the blocks but lacks the agreed checkpoint (pruning.h) runs only steps 2 and 3.

#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "api/status_report.h"
#include "core/replica/core.h"
#include "core/replica/disks.h"
#include "core/replica/transfer/block_fetcher.h"
#include "core/replica/transfer/file_fetch.h"

namespace cairn::replica {

class Installer {
 public:
  /// No argument is owned.
  Installer(Core& core, const Disks& disks, const BlockFetcher& block_fetcher)
      : core_(core), disks_(disks), block_fetcher_(block_fetcher) {}

  void Tick();
  void OnBase(NodeId from, const Base& base);
  void OnFetchPart(NodeId from, const FetchPart& ask);
  void OnPart(NodeId from, const Part& part);

  /// Sets a file to fetch while no base is needed. Slot 0 means none.
  void SetWantedFile(const Base& agreed) { wanted_ = agreed; }
  /// Sets the slot whose file the driver is writing from local state, or 0. It is not fetched.
  void SetWritingSlot(Slot slot) { writing_slot_ = slot; }
  [[nodiscard]] bool IsFetching(Slot slot) const {
    return (base_fetch_ && base_fetch_->base().slot == slot) ||
           (copy_fetch_ && copy_fetch_->base().slot == slot);
  }

  // See the StateTransfer functions of the same names. OnFileStored returns the file if complete.
  [[nodiscard]] std::optional<HeldFile> OnFileStored(Slot slot, BlockPtr block);
  void SetFileBacklog(std::size_t bytes) { backlog_bytes_ = bytes; }
  void OnDamagedBase(checkpoint::IndexPtr index, std::span<const std::size_t> parts);

  void OnBaseMoved() { repair_fetch_.reset(); }
  /// Drops everything that peers have offered and sent.
  void Reset();

  /// Returns whether a file is durable and ready for step 4.
  [[nodiscard]] bool ready() const { return block_ != nullptr && !disks_.IsExhausted(); }
  /// Runs step 4. Call before the acceptor's changes are taken. Returns true if the node still
  /// needs the base; this turn's write must then be passed to AddBase.
  [[nodiscard]] bool ConfirmInstall();
  /// Adds the base to `write`, which must hold this turn's changes and the in-memory log's head.
  void AddBase(LedgerWrite* write) const;

  /// Returns whether the peer has recently fetched this node's base, and has not passed it since.
  [[nodiscard]] bool IsServingInstall(NodeId node) const { return served_.contains(node); }

  [[nodiscard]] bool busy() const { return base_fetch_ || copy_fetch_ || repair_fetch_; }
  /// Returns whether a base above the decided slot is being fetched.
  [[nodiscard]] bool replaces_log() const {
    return base_fetch_ && base_fetch_->base().slot > core_.log().decided();
  }
  void FillStatus(api::ReplicaStatus* status) const;

 private:
  /// A peer's last request for a part of a base above its decided slot.
  struct ServedRequest {
    Slot slot = 0;
    Micros time = 0;
  };

  void DecideIfInLog(const Base& base);
  /// Returns whether a base at this slot would give the node something that it lacks.
  [[nodiscard]] bool IsUseful(Slot slot) const;
  /// Returns whether the base is useful, and the node has no other way to get what it lacks.
  [[nodiscard]] bool IsNeeded(Slot slot) const;
  /// Returns whether a connected peer reports that it can send this decided block.
  [[nodiscard]] bool AnyPeerHas(Slot slot) const;
  [[nodiscard]] bool IsStalled(Micros progress_at) const;
  /// Returns whether no part has arrived for a while, and all connected peers have a later base.
  [[nodiscard]] bool IsPrunedEverywhere(const FileFetch& fetch) const;
  /// Returns the connected peers that may have a file.
  [[nodiscard]] std::vector<NodeId> PeersWithFiles() const;
  [[nodiscard]] bool MayFetch() const;
  void RequestBases();
  void ChooseOffer();
  void FetchWantedFile();
  void CancelFetch();
  void RequestParts();

  Core& core_;
  const Disks& disks_;
  const BlockFetcher& block_fetcher_;
  std::map<NodeId, ServedRequest> served_;
  std::map<NodeId, Base> offers_;  // The last base that each peer has offered.
  Micros next_base_request_ = 0;
  Micros next_fetch_at_ = 0;
  Micros last_blocked_at_ = 0;  // The last time that no base was useful, or fetching was blocked.
  NodeId chosen_peer_ = 0;      // The peer whose offer is being fetched.
  unsigned failures_ = 0;       // Files that were abandoned or could not be stored.
  std::optional<FileFetch> base_fetch_;
  BlockPtr block_;                       // The block of the fetched base, once its file is durable.
  std::optional<FileFetch> copy_fetch_;  // Of `wanted_`. Never runs beside `base_fetch_`.
  Base wanted_;
  Slot writing_slot_ = 0;
  std::optional<FileFetch> repair_fetch_;
  std::size_t backlog_bytes_ = 0;
};

}  // namespace cairn::replica
