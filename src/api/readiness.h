#pragma once
// Decides whether a node is ready to serve, for /readyz and for systemd's notification.

#include <string>
#include <string_view>
#include <vector>

#include "api/status_report.h"

namespace cairn::api {

/// The lag that still counts as caught up. Under load a follower is normally a few blocks behind.
inline constexpr Slot kMaxLagSlots = 64;

/// A node whose event loop stalls for this long, as in a hung sync, serves nobody, and its last
/// status report is no longer valid.
inline constexpr Micros kLoopStallTimeout = 3 * kSecond;

inline constexpr std::string_view kDisputedStateMessage =
    "this node's state differs from another node's, and no majority confirms it: see `cairn "
    "status`";

struct ReadinessCheck {
  std::string_view name;
  std::string problem;  ///< Empty if the check passed.
};

/// Returns the checks in the order in which a starting node passes them: "member", "quorum",
/// "caught-up", "writes", "state".
[[nodiscard]] std::vector<ReadinessCheck> CheckReadiness(const StatusReport& report);
/// Returns the problem of the first failed check; empty if the node is ready.
[[nodiscard]] std::string WhyNotReady(const StatusReport& report);

}  // namespace cairn::api
