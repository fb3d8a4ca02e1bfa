#pragma once
// Ports of 127.0.0.1 that stay free for the nodes of `cairn dev`, also while a node is down. This process
// binds a socket to each and never listens. So the kernel gives the port to nobody who asks for a free one,
// and a node, which sets SO_REUSEADDR, can still listen there.

#include <cstdint>
#include <vector>

#include "base/common/status.h"
#include "storage/files/files.h"

namespace cairn::cli {

class HeldPorts {
 public:
  /// Holds a port that nobody uses.
  Result<std::uint16_t> Choose();
  /// False if another process listens there. Port 0 stands for none.
  [[nodiscard]] bool Hold(std::uint16_t port);

 private:
  std::vector<storage::FileDescriptor> sockets_;
};

}  // namespace cairn::cli
