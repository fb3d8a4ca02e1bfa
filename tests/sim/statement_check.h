#pragma once
// Signed statements, compared with the model of the store.

#include <optional>
#include <string>

#include "sim/era.h"
#include "sim/replay.h"

namespace cairn::sim {

/// Returns a sentence about the first statement of the era that the replay of its chain contradicts.
[[nodiscard]] std::optional<std::string> FirstFalseStatement(const Era& era, const Replay& replay);

}  // namespace cairn::sim
