#pragma once
// One complete run: a cluster under the faults and clients of a plan. Then everything is healed,
// and the required properties are checked.

#include <cstdint>
#include <optional>
#include <ostream>
#include <string>

#include "base/common/types.h"
#include "sim/plan.h"
#include "sim/situations.h"

namespace cairn::sim {

struct Report {
  std::optional<std::string> failure;  ///< A sentence; nothing if all checks passed.
  std::uint64_t digest = 0;            ///< Of the trace: equal runs have equal digests.
  std::uint64_t runs = 1;
  std::uint64_t events = 0;
  Micros virtual_time = 0;
  std::uint64_t acknowledged = 0;
  std::uint64_t given_up = 0;
  std::uint64_t faults = 0;
  std::uint64_t leader_changes = 0;
  Situations situations;

  /// Adds up the counters; the digest is the one of `other`.
  void Add(const Report& other);
};

/// `trace`: gets one line for each event, if not null.
[[nodiscard]] Report Run(const Plan& plan, std::ostream* trace = nullptr);

/// Returns the smallest plan found that still fails (in any way), by leaving out faults, clients,
/// nodes and losses. `tries`: the maximum number of runs.
[[nodiscard]] Plan Shrink(Plan plan, int tries = 400);

}  // namespace cairn::sim
