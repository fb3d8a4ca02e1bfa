#pragma once
// Holds the user's options that apply to each run of a crash test.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/common/types.h"

namespace cairn::cli {

struct RunOptions {
  std::vector<std::string> command;
  std::vector<std::string> services;  ///< Shell commands.
  std::string setup;                  ///< A shell command, or empty.
  std::string check;                  ///< A shell command, or empty.
  std::string prefix;
  std::uint16_t etcd_port = 0;  ///< 0 means a free port.
  int endpoints = 1;
  /// For the set-up, the command and the check each. A fault's wait does not count.
  Micros timeout = 60 * kSecond;
  Micros settle = 3 * kSecond;  ///< The time that clients get to react to a fault.
  std::optional<Micros> outage;
};

inline constexpr Micros kDefaultOutageDuration =
    6 * kSecond;  ///< etcdctl and cairn give up after 5 s.
/// How long a service may take to exit in a run without a fault; Kubernetes' default for a pod.
inline constexpr Micros kServiceStopTimeout = 30 * kSecond;

}  // namespace cairn::cli
