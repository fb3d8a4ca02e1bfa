#include "node/connections.h"

#include <fmt/format.h>

#include <algorithm>

#include "storage/files/tracked_files.h"

namespace cairn::node {
namespace {

// Descriptors that clients can't take: 128 for an idle node in a cluster of nine, 512 for the files
// of the three databases (storage/files/rocks.cc), 128 for unauthenticated connections to the peer
// port (net/peers/connection_tracker.h), and 32 for connections that are being refused.
constexpr std::size_t kReservedDescriptors = 800;
// The ports get this many even if the file limit is below 864. RocksDB then keeps fewer files open.
constexpr std::size_t kMinPortDescriptors = 64;
// These caps bound the memory that connections use.
constexpr std::size_t kMaxNativeConnections = 16 * 1024;
constexpr std::size_t kMaxHttpConnections = 10 * 1024;

}  // namespace

ConnectionLimits ComputeConnectionLimits(const config::NodeAddress& address,
                                         std::size_t file_limit) {
  const std::size_t reserved = kReservedDescriptors + storage::DescriptorsForTracking(file_limit);
  std::size_t left = std::max(file_limit, reserved + kMinPortDescriptors) - reserved;
  const auto take = [&left](std::size_t part, std::size_t limit) {
    const std::size_t taken = std::min(part, limit);
    left -= taken;
    return taken;
  };
  ConnectionLimits limits;
  // If the node has an etcd_port, its http_port mostly serves monitoring and the web page.
  if (address.http_port != 0) {
    limits.http = take(address.etcd_port != 0 ? left / 8 : left / 5 * 3, kMaxHttpConnections);
  }
  if (address.etcd_port != 0) {
    limits.etcd = take(left / 5 * 3, kMaxHttpConnections);
  }
  limits.client = take(left, kMaxNativeConnections);
  return limits;
}

std::string DescribeConnectionLimits(const config::NodeAddress& address, std::size_t file_limit) {
  const ConnectionLimits limits = ComputeConnectionLimits(address, file_limit);
  std::string text = fmt::format("holds up to {} connections at client_port", limits.client);
  if (limits.http != 0) {
    text += fmt::format(", {} at http_port", limits.http);
  }
  if (limits.etcd != 0) {
    text += fmt::format(", {} at etcd_port", limits.etcd);
  }
  if (limits.client < kMaxNativeConnections) {
    text += fmt::format("; a limit of open files (ulimit -Hn) above {} allows more", file_limit);
  }
  return text;
}

}  // namespace cairn::node
