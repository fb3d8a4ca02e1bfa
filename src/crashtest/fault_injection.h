#pragma once
// Implements each fault of a crash test, from the held call at its point until the cluster heals.

#include <set>

#include "crashtest/run_driver.h"

namespace cairn::crashtest {

/// The test waits for a lease with at most this TTL to expire, and revokes a longer one.
inline constexpr std::uint32_t kMaxAwaitedTtlSeconds = 15;

/// Injects the fault, and returns once it is over. The caller then resets the interception plan.
/// Requires: the node holds the call at index `driver->run.point()` as the plan's target.
void InjectFault(Fault fault, const std::set<api::LeaseId>& setup_leases, RunDriver* driver);

}  // namespace cairn::crashtest
