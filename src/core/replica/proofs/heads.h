#pragma once
// Signed heads of the history (core/chain/head.h). A head says which blocks are decided up to some
// slot; clients keep it as a proof.
//
// Any node gathers a head when its clients want one. It names the number of blocks that it has
// applied, and asks all members to sign. Each one signs as soon as it has applied as many blocks
// itself, and never before: what is decided never changes (R5), so no honest key signs two histories.
// The node that gathers checks each signature. If the root in it is another one than its own, two
// nodes know different blocks as decided, which people must know.
//
// A head is whole when a majority of the present signers has signed it, and also a majority of those
// whom a verifier knows from the heads before. After each change of the signers a head is kept for
// ever: it leads a verifier from the old signers to the new ones. It ends with the block of that change,
// whose hashes no checkpoint drops (core/chain/kept_tiles.h). A node that lacks kept
// heads, because it has lost its disk, gets them from the others (succession.h). A node is readmitted
// only after that head is kept (newcomers.h). If a majority of the keys is gone all the same, nobody can
// lead there: the node says so, and an operator asks for a recovery (core/chain/recovery.h).
//
// M3: a change of voters brings a list of version 3. The change is settled when a quorum of
// the new voters has stored a head that covers this list. A removed voter may have to sign that head.
//
// The replica signs nothing itself: it tells the driver what to sign (SignHead).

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

/// A head that was gathered here.
struct GatheredHead {
  Slot size = 0;     ///< 0: there is none.
  std::string note;  ///< The signed note.
};

class Heads {
 public:
  /// `core` is not owned.
  Heads(Core& core, KnownHeads known);

  /// A client wants a head that covers all that is applied now. newest() has one after a while.
  void Want();
  [[nodiscard]] const GatheredHead& newest() const { return newest_; }
  /// The cluster key; empty: the chain names no signers yet.
  [[nodiscard]] const std::string& origin() const { return succession_.origin(); }
  /// After each kIdentify request.
  [[nodiscard]] const std::vector<SignerList>& lists() const { return succession_.lists(); }
  /// The notes of the kept heads, the smallest first, and the size of each.
  [[nodiscard]] const std::vector<HeadToKeep>& kept() const { return succession_.kept(); }
  /// For each node that signed another history than this node's, a sentence.
  [[nodiscard]] const std::map<NodeId, std::string>& forks() const { return forks_; }
  /// Set while the cluster serves, and too few of its nodes have keys that verifiers know.
  [[nodiscard]] const std::optional<api::LostProofs>& lost() const { return lost_; }
  /// An operator has run `cairn key recover`. This has an effect only at a leader, and only if proofs are
  /// lost or long.
  void WantRecovery();
  [[nodiscard]] bool recovery_wanted() const { return recover_; }
  [[nodiscard]] bool renewal_wanted() const { return renew_; }
  /// Returns a warning if proofs contain many changes of keys (core/chain/recovery.h), or else an empty string.
  [[nodiscard]] std::string LongProofsWarning() const;
  [[nodiscard]] bool ProofsAreLong() const;
  /// Returns whether the leader is to renew the keys now.
  [[nodiscard]] bool IsRenewalDue() const;
  [[nodiscard]] const Succession& succession() const { return succession_; }

  /// The size of the last kept head that is on the disk with all before it, for heartbeats; 0: none.
  [[nodiscard]] Slot stored() const { return stored_; }
  /// The driver says whether it has failed to write a kept head, and still tries.
  void SetUnstored(bool unstored) { unstored_ = unstored; }
  /// Whether the last change of voters needs nothing more for proofs (M3). Requires: it is applied.
  [[nodiscard]] bool IsSettled() const { return Awaited().empty(); }
  /// What it still needs, as the words behind "waits for"; empty: nothing.
  [[nodiscard]] std::string Awaited() const;

  /// A block that names signers and could not be read; 0: none. Until it is repaired and the driver has
  /// called KnowSigners, this node signs and proves nothing.
  [[nodiscard]] Slot missing() const { return missing_; }
  /// `known`: by ReadSigners, for all that is applied now.
  void KnowSigners(KnownHeads known);

  /// See Newcomers::MayReadmit.
  [[nodiscard]] bool MayReadmit(NodeId node, Incarnation incarnation) {
    return newcomers_.MayReadmit(node, incarnation, succession_.KeptSize());
  }
  [[nodiscard]] const Newcomers& newcomers() const { return newcomers_; }

  void OnApplied(const Block& block);
  void OnAskHead(NodeId from, const AskHead& ask) { asked_[from] = ask; }
  /// This node's own signature, and its line as the log (core/chain/head.h): a head has one such line.
  void TakeSignature(const Cosigned& own, chain::NoteSignature log);
  void OnCosigned(NodeId from, const Cosigned& cosigned);
  void OnKeptHead(NodeId from, Incarnation incarnation, const KeptHead& kept);
  /// Does what is due. Call it after blocks were applied.
  void Run();
  /// The same between two turns, when the driver has written the heads of earlier effects.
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
    Micros pause = 0;  // until the next question
    std::optional<Hash> root = {};
    chain::NoteSignature log = {};  // known when the root is
    std::map<NodeId, Signed> signed_by = {};
  };

  [[nodiscard]] bool IsWanted() const {
    return newest_.size < wanted_ && core_.now < wanted_until_;
  }
  void Serve();
  void Begin();
  void Ask();
  /// Checks what has come, and ends the gathering if the head is whole.
  void Weigh();
  void Finish();
  [[nodiscard]] GatheredHead HeadOf(const Collection& whole) const;
  /// Keeps the head if those whom a verifier knows so far have signed it.
  bool Keep(const std::string& note);
  [[nodiscard]] static bool IsSignedByMajority(const Collection& collection,
                                               const SignerList& list);
  /// Those who can sign the head that is to be kept, and have not.
  [[nodiscard]] std::vector<NodeId> YetToSign() const;
  /// Finds out whether proofs are lost.
  void Watch();
  [[nodiscard]] api::LostProofs HoldersOf(const SignerList& list) const;

  Core& core_;
  Succession succession_;
  Newcomers newcomers_;
  Slot missing_ = 0;
  std::vector<std::string> unread_;  // the notes of the kept heads, while a block is missing
  std::map<NodeId, AskHead> asked_;
  std::optional<Collection> collection_;
  GatheredHead newest_;
  Micros newest_began_ = 0;  // when the gathering of `newest_` began
  Slot wanted_ = 0;          // the smallest size of a head that satisfies the waiting clients
  Micros wanted_until_ = 0;
  Micros began_ = 0;  // the last gathering
  std::map<NodeId, std::string> forks_;
  Micros watch_at_ = 0;
  Micros short_since_ = 0;  // of known keys; 0: there are enough
  std::optional<api::LostProofs> lost_;
  bool recover_ = false;
  bool renew_ = false;
  Slot announced_ = 0;  // the size of the last head for which the leader sent early heartbeats
  Slot stored_ = 0;
  bool unstored_ = false;
};

}  // namespace cairn::replica
