#pragma once
// Tracks how a verifier gets from the first signers to the current ones: the signer lists in the
// chain, and the kept heads. In each kept head, a majority of the keys known so far confirms later
// lists. Only a recovery (core/chain/recovery.h) needs no confirmation.
//
// Nodes keep different heads: a node that catches up may collect a single head for several lists.
// Each node must be able to continue with any other node's heads, because the signers may be gone
// by then. So a head is kept only if a majority of every list that it spans has signed it. While
// the signers are the same nodes, that follows from a majority of the first of these lists.

#include <functional>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "core/chain/key_history.h"
#include "core/replica/options.h"

namespace cairn::replica {

/// Reads the chain's signer lists up to the list at slot `last`, which is 0 if there is none. If
/// `read` returns null for a block, the result has only that block's slot, in `unreadable_slot`.
[[nodiscard]] KnownHeads ReadSigners(Slot last, const std::function<BlockPtr(Slot)>& read);

class SignerHistory {
 public:
  SignerHistory() = default;
  /// Drops the kept heads in `known` that fail verification. `applied` is the last applied slot.
  SignerHistory(KnownHeads known, Slot applied);

  /// Returns the cluster key, or an empty string if no signers are known.
  [[nodiscard]] const std::string& origin() const { return origin_; }
  /// Returns the signer list as of each kIdentify request.
  [[nodiscard]] const std::vector<SignerList>& lists() const { return lists_; }
  /// Returns the kept heads, smallest first.
  [[nodiscard]] const std::vector<HeadToKeep>& kept_heads() const { return kept_; }
  /// Returns the size of the last kept head, or 0 if there is none.
  [[nodiscard]] Slot KeptSize() const { return kept_.empty() ? 0 : kept_.back().size; }

  /// Returns the slot of the last list that changed the set of nodes, or 0 if there is none.
  [[nodiscard]] Slot regrouped_at() const { return regrouped_at_; }

  /// Returns the number of lists since the last renewal. Each new proof contains them.
  [[nodiscard]] std::size_t KeyChanges() const;
  /// Returns the note's head if all its signatures are valid and include a majority of some list.
  [[nodiscard]] std::optional<chain::Head> VerifyHead(const std::string& note) const;

  /// Appends the list that results from applying the block.
  void Add(const Block& block, const SignerList& list);

  // The following functions require that at least one list is known.

  /// Returns whether no kept head covers the last change of the signers.
  [[nodiscard]] bool NeedsKeptHead() const { return KeptSize() <= lists_.back().last_slot; }
  /// Returns the signers as of the first `size` blocks.
  [[nodiscard]] const SignerList& ListAt(Slot size) const;
  /// Returns the key with which the node signs a head of this size: its key in ListAt, or its last
  /// key if no kept head covers its removal yet. Returns null if its signature is of no use.
  [[nodiscard]] const SignerKey* KeyAt(NodeId node, Slot size) const;

  /// Consecutive lists. A majority of each list must sign.
  using TrustPath = std::span<const SignerList>;
  /// Returns the alternative paths that can confirm a head of this size. The first begins at the
  /// last list that the kept heads confirm. The second begins at a later recovery, if there is one.
  [[nodiscard]] std::vector<TrustPath> TrustPaths(Slot size) const;
  /// Keeps the head and returns true if a verifier would accept it and it is larger than the last
  /// kept head. Damaged signatures are removed first.
  bool TryKeep(const std::string& note, Slot applied);

 private:
  /// Returns the last list that the kept heads confirm.
  [[nodiscard]] const SignerList& TrustedList() const;
  void RecordRegroup(std::size_t index);

  std::string origin_;
  std::vector<SignerList> lists_;
  chain::KeyHistory keys_;
  Slot renewal_slot_ = 0;
  std::set<Slot> complete_lists_;  // See KnownHeads::complete_slots.
  std::vector<HeadToKeep> kept_;
  Slot regrouped_at_ = 0;
};

}  // namespace cairn::replica
