#pragma once
// What each fault of a crash test does, from the held call at its point until the cluster is healthy again.

#include <set>

#include "cli/crashtest/run_driver.h"

namespace cairn::cli {

/// The test waits for a lease with at most this TTL to expire, and revokes a longer one.
inline constexpr std::uint32_t kLongestAwaitedTtl = 15;

/// Requires: the node holds the call with the index `driver->run.point()` as the plan's target. The caller
/// resets the plan afterwards.
void InjectFault(Fault fault, const std::set<api::LeaseId>& setup_leases, RunDriver* driver);

}  // namespace cairn::cli
