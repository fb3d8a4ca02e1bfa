#pragma once
// The first lines of a verdict, which name every limit of a proof that holds.

#include <string>

#include "base/text/json.h"
#include "core/chain/demands.h"

namespace cairn::cli {

/// Returns the words after the name of the file.
[[nodiscard]] std::string VerdictText(const chain::Demands& demands,
                                      const chain::ProofGroup& group);
/// Returns the slot at which the proof's keys were replaced, or 0.
[[nodiscard]] Slot RetiredAt(const chain::Proven& proven);
/// Returns the line that names the keys whose majority could have lied, or nothing without `--after`.
[[nodiscard]] std::string ContinuationText(const chain::Proven& proven);
/// Returns null without `--after`.
[[nodiscard]] text::Json ContinuationJson(const chain::Proven& proven);

}  // namespace cairn::cli
