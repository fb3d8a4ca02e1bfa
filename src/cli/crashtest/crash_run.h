#pragma once
// One run of a crash test: a new cluster, the set-up, the application with one injected fault, and the check.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"
#include "cli/crashtest/application.h"
#include "cli/crashtest/crash_points.h"

namespace cairn::cli {

struct RunOptions {
  std::vector<std::string> command;
  std::vector<std::string> services;  ///< Shell commands.
  std::string setup;                  ///< A shell command; empty: none.
  std::string check;                  ///< Likewise.
  std::string prefix;
  std::uint16_t etcd_port = 0;  ///< 0: a free port.
  int endpoints = 1;
  Micros timeout = 60 * kSecond;  ///< For each of the three commands, without the fault's own wait.
  Micros settle = 3 * kSecond;
  std::optional<Micros> outage;
};

inline constexpr Micros kOutageTime = 6 * kSecond;  ///< etcdctl and cairn give up after 5 s.

/// Replaces `folder`, and leaves the cluster's data and all output there. Leaves no process behind.
/// `is_variant` selects the second form of the fault: `after` cuts the connections and leaves the node running,
/// `kill` leaves the leases, and `lease` revokes them at once.
/// Requires: CatchEnd, and no other thread, because it sets environment variables.
[[nodiscard]] CrashRun RunWithFault(const RunOptions& options, const CrashPoint& point,
                                    bool is_variant, const std::string& folder);

}  // namespace cairn::cli
