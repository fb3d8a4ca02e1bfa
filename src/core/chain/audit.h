#pragma once
// Verifies proofs against an earlier proof file that the auditor has verified and kept (`--after`).
// A proof is valid only if it meets two rules:
//
//   A1  A consistency path in the proof shows that its history extends the kept head.
//   A2  It contains the kept file's last signer list. For each later list, a head that covers it is
//       signed by a majority of the kept list, or of a later list that was confirmed in this way.
//       Earlier lists confirm nothing, and neither does an accepted recovery.
//
// CheckProof also requires a majority of the last list to sign the head and the statement. A forger
// therefore needs a majority of the kept list or of a later genuine list; tests/proofs/adversary.py
// tries all other sets of keys. GroupParts (demands.h) applies both rules between adjacent parts.

#include <cstdint>
#include <map>

#include "core/chain/proof_check.h"

namespace cairn::chain {

class Audit {
 public:
  /// Requires: `trusted.kept_proof` is set.
  explicit Audit(TrustAnchors trusted);

  /// Verifies a proof that continues the kept file, or continues a proof that an earlier call
  /// accepted. Returns kIntegrity, with advice for the user, if the proof is invalid.
  [[nodiscard]] Result<VerifiedProof> Check(const Proof& proof);
  /// Returns the first revision that the kept file does not cover, or 0 if that file is not a proof
  /// of the changes in the key range [from, to).
  [[nodiscard]] Revision NextRevision(const std::string& from, const std::string& to) const;

 private:
  /// A verified head and signer list that a later proof must continue.
  struct Baseline {
    Head head;
    VerifiedList list;
    Continuation continuation;
  };
  [[nodiscard]] const Baseline& FindBaseline(const VerifiedProof& verified) const;
  [[nodiscard]] Status CheckHistory(const Head& baseline, VerifiedProof* verified) const;

  TrustAnchors trusted_;
  std::map<std::uint64_t, Baseline> baselines_;  // by head size, each with its newest list
};

}  // namespace cairn::chain
