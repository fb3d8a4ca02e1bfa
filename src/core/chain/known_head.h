#pragma once
// Checks a proof against a head that the user already trusts. A majority of any past signer list
// can forge a proof that omits the later lists, and the known head reveals those lists. This check
// must accept every genuine proof, so it can only flag some forgeries; audit.h rejects them.

#include "core/chain/proof_check.h"

namespace cairn::chain {

/// Returns kIntegrity if the two heads fork, or if the proof relies on keys that `known` shows were
/// replaced below the proof's head or before its block's time. Otherwise records in `verified` how
/// it relates to `known`. Requires: CheckProof accepted both with the same cluster key.
[[nodiscard]] Status CheckAgainstKnownHead(const VerifiedProof& known, const Proof& proof,
                                           VerifiedProof* verified);

}  // namespace cairn::chain
