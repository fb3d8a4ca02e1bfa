#pragma once
// Whether a node can do its work now: what /readyz answers, and what systemd is told.

#include <string>
#include <string_view>
#include <vector>

#include "api/status_report.h"

namespace cairn::api {

/// Slots. Under load a follower is normally some blocks behind the slots that it hears of.
inline constexpr Slot kNewsBehind = 64;

/// A node whose loop has not come by for so long, as in a sync that hangs, serves nobody. What it last
/// said of itself no longer counts.
inline constexpr Micros kLoopHangs = 3 * kSecond;

inline constexpr std::string_view kDisputedState =
    "this node's state differs from another node's, and no majority confirms it: see `cairn "
    "status`";

struct ReadinessCheck {
  std::string_view name;
  std::string problem;  ///< A sentence; empty: the check is passed.
};

/// The checks, in the order in which a node passes them when it starts: "member", "quorum",
/// "caught-up", "writes", "state".
[[nodiscard]] std::vector<ReadinessCheck> CheckReadiness(const StatusReport& report);
/// The first problem; empty: the node is ready.
[[nodiscard]] std::string WhyNotReady(const StatusReport& report);

}  // namespace cairn::api
