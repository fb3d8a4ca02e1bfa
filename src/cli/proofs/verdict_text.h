#pragma once
// Formats the first lines of the verdict on a valid proof, which list all of its caveats.

#include <string>

#include "base/text/json.h"
#include "core/chain/demands.h"

namespace cairn::cli {

/// Returns the text that follows the file name, such as "holds for a part of its range".
[[nodiscard]] std::string VerdictText(const chain::Demands& demands,
                                      const chain::ProofGroup& group);
/// Returns the slot at which the keys that signed the proof were replaced, or 0.
[[nodiscard]] Slot RetiredAt(const chain::VerifiedProof& verified);
/// Returns a line that names the signers whom an audit has to trust, or "" without --after.
[[nodiscard]] std::string ContinuationText(const chain::VerifiedProof& verified);
/// Returns the same facts as JSON, or null without --after.
[[nodiscard]] text::Json ContinuationJson(const chain::VerifiedProof& verified);

}  // namespace cairn::cli
