#pragma once
// Checks proofs against a file that the auditor has verified and kept (`--after`). A proof holds only if:
//
//   A1  Its history extends the kept head, by a consistency path in the proof.
//   A2  It has the kept file's last list of signers. A majority of that list, or of a later list that was
//       itself so confirmed, has signed a head with each later list. Earlier lists confirm nothing, and
//       neither does an accepted recovery.
//
// CheckProof adds that a majority of the last list has signed the head and the statement. So a false proof
// needs a majority of the kept list, or of a later true one. tests/proofs/adversary.py tries all other sets.
// GroupParts (core/chain/demands.h) also applies both rules between each joined part and the part before it.

#include <cstdint>
#include <map>

#include "core/chain/proof_check.h"

namespace cairn::chain {

class Audit {
 public:
  /// Requires: `trusted` has a kept file.
  explicit Audit(Trusted trusted);

  /// Checks a proof that was made after the kept file, or after a proof that this function has accepted.
  /// Returns kIntegrity, with the next step, if it does not hold.
  [[nodiscard]] Result<Proven> Check(const Proof& proof);
  /// Returns the revision at which the kept file ends if it has the changes of this range, and otherwise 0.
  [[nodiscard]] Revision NextRevision(const std::string& from, const std::string& to) const;

 private:
  /// What a later proof must continue.
  struct Base {
    Head head;
    ProvenList list;
    Continuation continued;
  };
  [[nodiscard]] const Base& BaseOf(const Proven& proven) const;
  [[nodiscard]] Status CheckHistory(const Head& base, Proven* proven) const;

  Trusted trusted_;
  std::map<std::uint64_t, Base> bases_;  // by the size of the head, each with its newest list
};

}  // namespace cairn::chain
