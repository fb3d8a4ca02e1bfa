#pragma once
// Collects signed heads (core/chain/head.h). A head attests which blocks are decided up to some
// slot, and clients keep it as a proof.
//
// Any node collects a head when its clients request one: it asks the members to sign the history up
// to its last applied block. A member signs only once it has applied that block itself. Decided
// blocks never change (R5), so no honest key signs two histories. The collecting node verifies each
// signature. A root that differs from its own reveals a fork, which it reports to the operator.
//
// A head is complete when it is signed by a majority of the current signers, and by a majority of
// the signers that verifiers know from earlier heads. After each change of the signers, nodes store
// one head forever. This "kept head" leads verifiers from the old signers to the new ones. It ends
// at the block of the change, whose hashes no checkpoint drops (core/chain/kept_tiles.h). A node
// that has lost its disk gets the kept heads from its peers (signer_history.h), and is readmitted
// only after the head for its new key is kept (readmission_tracker.h). If a majority of the keys is
// lost anyway, nodes report it, and an operator must request a recovery (core/chain/recovery.h).
//
// M3: a change of voters adds a signer list of version 3. The change is settled when a quorum of
// the new voters has stored a head that covers the list. A removed voter may have to sign it.
//
// The replica signs nothing itself. It passes SignHead effects to the driver.

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/node_condition.h"
#include "core/replica/core.h"
#include "core/replica/proofs/readmission_tracker.h"
#include "core/replica/proofs/signer_history.h"

namespace cairn::replica {

/// A complete head that this node has collected.
struct CollectedHead {
  Slot size = 0;     ///< 0 if there is no head.
  std::string note;  ///< The signed note.
};

class Heads {
 public:
  /// `core` is not owned.
  Heads(Core& core, KnownHeads known);

  /// Requests a head that covers all blocks applied so far. It later appears in newest().
  void RequestHead();
  [[nodiscard]] const CollectedHead& newest() const { return newest_; }
  /// Returns the cluster key, or an empty string if the chain names no signers yet.
  [[nodiscard]] const std::string& origin() const { return signer_history_.origin(); }
  /// Returns the signer list as of each kIdentify request.
  [[nodiscard]] const std::vector<SignerList>& signer_lists() const {
    return signer_history_.lists();
  }
  /// Returns the kept heads, smallest first.
  [[nodiscard]] const std::vector<HeadToKeep>& kept_heads() const {
    return signer_history_.kept_heads();
  }
  /// Returns a message for each node that has signed a different history than this node.
  [[nodiscard]] const std::map<NodeId, std::string>& forks() const { return forks_; }
  /// Has a value while the cluster serves, but too few nodes have keys that verifiers know.
  [[nodiscard]] const std::optional<api::LostProofs>& lost_proofs() const { return lost_proofs_; }
  /// Handles `cairn key recover` at a leader: requests a recovery if lost_proofs() has a value, and
  /// a renewal (core/chain/recovery.h) if AreProofsLong(). Does nothing at other nodes.
  void RequestRecovery();
  [[nodiscard]] bool recovery_requested() const { return recovery_requested_; }
  [[nodiscard]] bool renewal_requested() const { return renewal_requested_; }
  /// Returns a warning if proofs contain many key changes (core/chain/recovery.h), or else "".
  [[nodiscard]] std::string LongProofsWarning() const;
  [[nodiscard]] bool AreProofsLong() const;
  /// Returns whether the leader should propose a renewal now.
  [[nodiscard]] bool IsRenewalDue() const;
  [[nodiscard]] const SignerHistory& signer_history() const { return signer_history_; }

  /// Returns the size up to which all kept heads are on disk, or 0. Heartbeats carry it.
  [[nodiscard]] Slot stored_size() const { return stored_size_; }
  /// Sets whether the driver has failed to write a kept head, and is still retrying.
  void SetStorePending(bool pending) { is_store_pending_ = pending; }
  /// Returns whether the last change of voters is settled (M3). Requires: the change is applied.
  [[nodiscard]] bool IsSettled() const { return DescribeWait().empty(); }
  /// Describes what that change still needs, as the object of "waits for". Returns "" if nothing.
  [[nodiscard]] std::string DescribeWait() const;

  /// Returns the slot of an unreadable block that names signers, or 0. This node signs and proves
  /// nothing until the block is repaired and the driver has called SetSigners.
  [[nodiscard]] Slot unreadable_slot() const { return unreadable_slot_; }
  /// Sets the signer lists. `known` must come from ReadSigners and cover all applied blocks.
  void SetSigners(KnownHeads known);

  /// See ReadmissionTracker::MayReadmit.
  [[nodiscard]] bool MayReadmit(NodeId node, Incarnation incarnation) {
    return readmissions_.MayReadmit(node, incarnation, signer_history_.KeptSize());
  }
  [[nodiscard]] const ReadmissionTracker& readmissions() const { return readmissions_; }

  void OnApplied(const Block& block);
  void OnAskHead(NodeId from, const AskHead& ask) { sign_requests_[from] = ask; }
  /// Adds this node's cosignature, and its log signature (core/chain/head.h). A head has only one.
  void OnOwnSignature(const Cosigned& own, chain::NoteSignature log);
  void OnCosigned(NodeId from, const Cosigned& cosigned);
  void OnKeptHead(NodeId from, Incarnation incarnation, const KeptHead& kept);
  /// Serves signing requests, and starts or advances a collection. Call after applying blocks.
  void Run();
  /// Like Run, but for use between turns, when the driver has written the heads of earlier effects.
  void Tick();

 private:
  struct NodeSignature {
    SignerKey key;
    Cosigned cosigned;
  };
  struct Collection {
    Slot size = 0;
    Micros started_at = 0;
    Micros asked_at = 0;
    Micros retry_interval = 0;
    std::optional<Hash> root = {};
    chain::NoteSignature log = {};  // Set together with `root`.
    std::map<NodeId, NodeSignature> signatures = {};
  };

  [[nodiscard]] bool IsRequested() const {
    return newest_.size < requested_size_ && core_.now < request_deadline_;
  }
  void ServeSignRequests();
  void StartCollection();
  void RequestSignatures();
  /// Records forks, and finishes the collection if the head is complete.
  void CheckSignatures();
  void FinishCollection();
  [[nodiscard]] CollectedHead MakeHead(const Collection& collection) const;
  /// Keeps the head if the signers that verifiers know so far have signed it.
  bool TryKeep(const std::string& note);
  [[nodiscard]] static bool IsSignedByMajority(const Collection& collection,
                                               const SignerList& list);
  /// Returns the nodes that can sign the head under collection, but have not yet.
  [[nodiscard]] std::vector<NodeId> MissingSigners() const;
  void CheckLostProofs();
  [[nodiscard]] api::LostProofs ClassifyKeyHolders(const SignerList& list) const;

  Core& core_;
  SignerHistory signer_history_;
  ReadmissionTracker readmissions_;
  Slot unreadable_slot_ = 0;
  std::vector<std::string> unverified_notes_;  // Of the kept heads, while a block is missing.
  std::map<NodeId, AskHead> sign_requests_;
  std::optional<Collection> collection_;
  CollectedHead newest_;
  Micros newest_started_at_ = 0;  // When the collection of `newest_` started.
  Slot requested_size_ = 0;       // The smallest head size that satisfies the waiting clients.
  Micros request_deadline_ = 0;
  Micros last_started_at_ = 0;
  std::map<NodeId, std::string> forks_;
  Micros next_loss_check_ = 0;
  Micros keys_missing_since_ = 0;  // 0 while enough nodes have keys that verifiers know.
  std::optional<api::LostProofs> lost_proofs_;
  bool recovery_requested_ = false;
  bool renewal_requested_ = false;
  Slot announced_size_ = 0;  // The last head size for which the leader sent early heartbeats.
  Slot stored_size_ = 0;
  bool is_store_pending_ = false;
};

}  // namespace cairn::replica
