#pragma once
// A majority of any past list of signers can sign a false proof that leaves out the later lists. A head that
// the user already trusts shows those lists. This check accepts every genuine proof, so it can only flag some
// forgeries. core/chain/audit.h refuses them.

#include "core/chain/proof_check.h"

namespace cairn::chain {

/// Returns kIntegrity if the two heads fork, or if the proof relies on keys that `known` shows as replaced
/// below the proof's head or before its block's time. Otherwise records in `proven` how it relates to `known`.
/// Requires: CheckProof has accepted both with the same cluster key.
[[nodiscard]] Status CheckAgainstKnownHead(const Proven& known, const Proof& proof, Proven* proven);

}  // namespace cairn::chain
