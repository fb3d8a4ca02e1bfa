#pragma once
// Reserves loopback ports for local nodes, even while a node is down, by binding a socket to each
// port without listening. The kernel then never hands the port out as a free one, but a node, which
// sets SO_REUSEADDR, can still listen there.

#include <cstdint>
#include <vector>

#include "base/common/status.h"
#include "storage/files/files.h"

namespace cairn::dev {

class ReservedPorts {
 public:
  /// Reserves a free port, and returns it.
  Result<std::uint16_t> ReserveAny();
  /// Returns false if the port is in use. Does nothing for port 0.
  [[nodiscard]] bool Reserve(std::uint16_t port);

 private:
  std::vector<storage::FileDescriptor> sockets_;
};

}  // namespace cairn::dev
