#pragma once
// Checks the promise on revocations: once one is acknowledged, no node accepts a write or a
// linearizable read under the old right, or reveals later data. A node that has started since then
// accepts nothing under it.

#include <cstdint>
#include <iosfwd>
#include <optional>
#include <string>

#include "sim/situations.h"

namespace cairn::sim {

/// Runs a small world of its own, in which an admin grants and revokes rights while users call any
/// node, under partitions, late messages, crashes, wipes and pruning. Returns the breach.
[[nodiscard]] std::optional<std::string> CheckRevocations(std::uint64_t seed,
                                                          Situations* situations,
                                                          std::ostream* trace = nullptr);

}  // namespace cairn::sim
