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

#include "api/situation.h"
#include "core/replica/core.h"
#include "core/replica/members/newcomers.h"
#include "core/replica/proofs/succession.h"

namespace cairn::replica {

/// A complete head that this node has collected.
struct GatheredHead {
  Slot size = 0;     ///< 0 if there is no head.
  std::string note;  ///< The signed note.
};

class Heads {
 public:
  /// `core` is not owned.
  Heads(Core& core, KnownHeads known);

  /// Requests a head that covers all blocks applied so far. It later appears in newest().
  void Want();
  [[nodiscard]] const GatheredHead& newest() const { return newest_; }
  /// Returns the cluster key, or an empty string if the chain names no signers yet.
  [[nodiscard]] const std::string& origin() const { return succession_.origin(); }
  /// Returns the signer list as of each kIdentify request.
  [[nodiscard]] const std::vector<SignerList>& lists() const { return succession_.lists(); }
  /// Returns the kept heads, smallest first.
  [[nodiscard]] const std::vector<HeadToKeep>& kept() const { return succession_.kept(); }
  /// Returns a message for each node that has signed a different history than this node.
  [[nodiscard]] const std::map<NodeId, std::string>& forks() const { return forks_; }
  /// Has a value while the cluster serves, but too few nodes have keys that verifiers know.
  [[nodiscard]] const std::optional<api::LostProofs>& lost() const { return lost_; }
  /// Handles `cairn key recover`. Has an effect only at a leader, if proofs are lost or long.
  void WantRecovery();
  [[nodiscard]] bool recovery_wanted() const { return recover_; }
  [[nodiscard]] bool renewal_wanted() const { return renew_; }
  /// Returns a warning if proofs contain many key changes (core/chain/recovery.h), or else "".
  [[nodiscard]] std::string LongProofsWarning() const;
  [[nodiscard]] bool ProofsAreLong() const;
  /// Returns whether the leader should propose a renewal now.
  [[nodiscard]] bool IsRenewalDue() const;
  [[nodiscard]] const Succession& succession() const { return succession_; }

  /// Returns the size up to which all kept heads are on disk, or 0. Heartbeats carry it.
  [[nodiscard]] Slot stored() const { return stored_; }
  /// Sets whether the driver has failed to write a kept head, and is still retrying.
  void SetUnstored(bool unstored) { unstored_ = unstored; }
  /// Returns whether the last change of voters is settled (M3). Requires: the change is applied.
  [[nodiscard]] bool IsSettled() const { return Awaited().empty(); }
  /// Describes what that change still needs, as the object of "waits for". Returns "" if nothing.
  [[nodiscard]] std::string Awaited() const;

  /// Returns the slot of an unreadable block that names signers, or 0. This node signs and proves
  /// nothing until the block is repaired and the driver has called SetSigners.
  [[nodiscard]] Slot missing() const { return missing_; }
  /// Sets the signer lists. `known` must come from ReadSigners and cover all applied blocks.
  void KnowSigners(KnownHeads known);

  /// See Newcomers::MayReadmit.
  [[nodiscard]] bool MayReadmit(NodeId node, Incarnation incarnation) {
    return newcomers_.MayReadmit(node, incarnation, succession_.KeptSize());
  }
  [[nodiscard]] const Newcomers& newcomers() const { return newcomers_; }

  void OnApplied(const Block& block);
  void OnAskHead(NodeId from, const AskHead& ask) { asked_[from] = ask; }
  /// Adds this node's cosignature, and its log signature (core/chain/head.h). A head has only one.
  void TakeSignature(const Cosigned& own, chain::NoteSignature log);
  void OnCosigned(NodeId from, const Cosigned& cosigned);
  void OnKeptHead(NodeId from, Incarnation incarnation, const KeptHead& kept);
  /// Serves signing requests, and starts or advances a collection. Call after applying blocks.
  void Run();
  /// Like Run, but for use between turns, when the driver has written the heads of earlier effects.
  void Tick();

 private:
  struct Signed {
    SignerKey key;
    Cosigned by;
  };
  struct Collection {
    Slot size = 0;
    Micros began = 0;
    Micros asked_at = 0;
    Micros pause = 0;
    std::optional<Hash> root = {};
    chain::NoteSignature log = {};  // Set together with `root`.
    std::map<NodeId, Signed> signed_by = {};
  };

  [[nodiscard]] bool IsWanted() const {
    return newest_.size < wanted_ && core_.now < wanted_until_;
  }
  void Serve();
  void Begin();
  void Ask();
  /// Records forks, and finishes the collection if the head is complete.
  void Weigh();
  void Finish();
  [[nodiscard]] GatheredHead HeadOf(const Collection& whole) const;
  /// Keeps the head if the signers that verifiers know so far have signed it.
  bool Keep(const std::string& note);
  [[nodiscard]] static bool IsSignedByMajority(const Collection& collection,
                                               const SignerList& list);
  /// Returns the nodes that can sign the head under collection, but have not yet.
  [[nodiscard]] std::vector<NodeId> YetToSign() const;
  void Watch();
  [[nodiscard]] api::LostProofs HoldersOf(const SignerList& list) const;

  Core& core_;
  Succession succession_;
  Newcomers newcomers_;
  Slot missing_ = 0;
  std::vector<std::string> unread_;  // Of the kept heads, while a block is missing.
  std::map<NodeId, AskHead> asked_;
  std::optional<Collection> collection_;
  GatheredHead newest_;
  Micros newest_began_ = 0;  // When the collection of `newest_` started.
  Slot wanted_ = 0;          // The smallest head size that satisfies the waiting clients.
  Micros wanted_until_ = 0;
  Micros began_ = 0;
  std::map<NodeId, std::string> forks_;
  Micros watch_at_ = 0;
  Micros short_since_ = 0;  // 0 while enough nodes have keys that verifiers know.
  std::optional<api::LostProofs> lost_;
  bool recover_ = false;
  bool renew_ = false;
  Slot announced_ = 0;  // The last head size for which the leader sent early heartbeats.
  Slot stored_ = 0;
  bool unstored_ = false;
};

}  // namespace cairn::replica
