#pragma once
// The way that a verifier goes from the first signers to the present ones: the lists of signers in the
// chain, and the kept heads, in each of which a majority of the keys known so far vouches for later
// lists. Only a recovery (core/chain/recovery.h) needs nobody to vouch for it.
//
// Nodes keep different heads: one that catches up may gather a single head for several lists. Each node
// must still be able to go on with the heads of any other, for the signers may be gone by then. So a head
// is kept only if a majority of every list that it passes has signed it. While the signers are the same
// nodes, that follows from the majority of the first of these lists.

#include <functional>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "core/chain/key_history.h"
#include "core/replica/options.h"

namespace cairn::replica {

/// All lists of signers that the chain names up to the one at `last` (0: none). If `read` returns null
/// for one of their blocks, nothing is known but its slot.
[[nodiscard]] KnownHeads ReadSigners(Slot last, const std::function<BlockPtr(Slot)>& read);

class Succession {
 public:
  Succession() = default;
  /// Takes those of the kept heads that verify. `applied`: the last slot that is applied.
  Succession(KnownHeads known, Slot applied);

  /// The cluster key; empty: no signers are known.
  [[nodiscard]] const std::string& origin() const { return origin_; }
  /// After each kIdentify request.
  [[nodiscard]] const std::vector<SignerList>& lists() const { return lists_; }
  /// The smallest first.
  [[nodiscard]] const std::vector<HeadToKeep>& kept() const { return kept_; }
  /// The size of the last kept head; 0: there is none.
  [[nodiscard]] Slot KeptSize() const { return kept_.empty() ? 0 : kept_.back().size; }

  /// The slot of the last list that has other nodes than the one before it; 0: there is none.
  [[nodiscard]] Slot regrouped_at() const { return regrouped_at_; }

  /// Returns the number of lists since the last renewal. Each new proof contains them.
  [[nodiscard]] std::size_t KeyChanges() const;
  /// Returns the head of a note if all its signatures are valid, and include a majority of some list.
  [[nodiscard]] std::optional<chain::Head> HeadIfIntact(const std::string& note) const;

  /// The block has made this list.
  void Add(const Block& block, const SignerList& list);

  // What follows requires that a list is known.

  /// Whether there is no kept head since the signers have changed.
  [[nodiscard]] bool MustKeep() const { return KeptSize() <= lists_.back().last; }
  /// The signers as of the first `size` blocks.
  [[nodiscard]] const SignerList& ListAt(Slot size) const;
  /// The key with which the node signs a head of this size: that of ListAt, or its last one if it was
  /// removed and no kept head covers that yet. Null if its signature is of no use.
  [[nodiscard]] const SignerKey* KeyAt(NodeId node, Slot size) const;

  /// Lists of which a majority each must sign.
  using Way = std::span<const SignerList>;
  /// A head of this size is vouched for in one of these ways. One begins with the last list that the kept
  /// heads vouch for, and one with a recovery after it, if there is one.
  [[nodiscard]] std::vector<Way> Vouchers(Slot size) const;
  /// Keeps the head if a verifier takes it, and it is larger than the last one. Damaged signatures
  /// are removed first.
  bool Keep(const std::string& note, Slot applied);

 private:
  /// The last list that the kept heads vouch for.
  [[nodiscard]] const SignerList& TrustedList() const;
  void NoteRegrouping(std::size_t place);

  std::string origin_;
  std::vector<SignerList> lists_;
  chain::KeyHistory keys_;
  Slot renewed_ = 0;
  std::set<Slot> complete_;  // see KnownHeads
  std::vector<HeadToKeep> kept_;
  Slot regrouped_at_ = 0;
};

}  // namespace cairn::replica
