#pragma once
// The user's options that apply to each run of a crash test.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/common/types.h"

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
/// How long a service may take to end in a run without a fault. Kubernetes allows a pod as long.
inline constexpr Micros kServiceStopTime = 30 * kSecond;

}  // namespace cairn::cli
