#pragma once
// The way that a verifier goes from the first signers to the present ones: the lists of signers in the
// chain, and the kept heads, in each of which a majority of the keys known so far vouches for later
// lists. Only a recovery (chain/recovery.h) needs nobody to vouch for it.

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "replica/options.h"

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

  /// The block has made this list.
  void Add(const Block& block, const SignerList& list);

  // What follows requires that a list is known.

  /// Whether there is no kept head since the signers have changed.
  [[nodiscard]] bool MustKeep() const { return KeptSize() <= lists_.back().last; }
  /// The signers as of the first `size` blocks.
  [[nodiscard]] const SignerList& ListAt(Slot size) const;
  /// A verifier takes a head of this size if a majority of one of these lists has signed it: the last
  /// one that the kept heads vouch for, and a recovery after it, if there is one.
  [[nodiscard]] std::vector<const SignerList*> Vouchers(Slot size) const;
  /// Keeps the head if a verifier takes it, and it is larger than the last one.
  bool Keep(const std::string& note, Slot applied);

 private:
  std::string origin_;
  std::vector<SignerList> lists_;
  std::set<Slot> complete_;  // the slots of the lists that name all members
  std::vector<HeadToKeep> kept_;
};

}  // namespace cairn::replica
