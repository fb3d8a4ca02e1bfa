#pragma once
// Computes the connection limit of each client port. Every connection takes a file descriptor, so
// the ports share the descriptors that the databases and the peer links don't need.

#include <cstddef>
#include <string>

#include "config/cluster.h"

namespace cairn::node {

/// A limit of 0 means that the node does not have the port.
struct ConnectionLimits {
  std::size_t client = 0;
  std::size_t http = 0;
  std::size_t etcd = 0;
};

[[nodiscard]] ConnectionLimits ComputeConnectionLimits(const config::NodeAddress& address,
                                                       std::size_t file_limit);
/// Returns a log line with the limits, and whether a higher file limit would raise them.
[[nodiscard]] std::string DescribeConnectionLimits(const config::NodeAddress& address,
                                                   std::size_t file_limit);

}  // namespace cairn::node
