#pragma once
// Formats the first lines of the verdict on a valid proof, which list all of its caveats.

#include <string>

#include "base/text/json.h"
#include "core/chain/demands.h"

namespace cairn::cli {

/// Returns the text that follows the file name, such as "holds for a part of its range".
[[nodiscard]] std::string VerdictText(const chain::Demands& demands,
                                      const chain::ProofGroup& group);
/// Returns the slot at which the proof's keys were replaced, or 0.
[[nodiscard]] Slot RetiredAt(const chain::VerifiedProof& proven);
/// Returns the line that names the keys whose majority could have lied, or "" without `--after`.
[[nodiscard]] std::string ContinuationText(const chain::VerifiedProof& proven);
/// Returns the same facts as JSON, or null without `--after`.
[[nodiscard]] text::Json ContinuationJson(const chain::VerifiedProof& proven);

}  // namespace cairn::cli
