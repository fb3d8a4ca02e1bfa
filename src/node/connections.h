#pragma once
// How many connections each port of a node holds. Each takes a file descriptor, so the ports share
// what the limit of open files leaves after the disk and the links to the other nodes.

#include <cstddef>
#include <string>

#include "config/cluster.h"

namespace cairn::node {

/// 0: the node does not have that port.
struct ConnectionLimits {
  std::size_t client = 0;
  std::size_t http = 0;
  std::size_t etcd = 0;
};

[[nodiscard]] ConnectionLimits ShareDescriptors(const config::NodeAddress& address,
                                                std::size_t file_limit);
/// For the log: what the node holds, and whether a higher limit would allow more.
[[nodiscard]] std::string ConnectionsText(const config::NodeAddress& address,
                                          std::size_t file_limit);

}  // namespace cairn::node
