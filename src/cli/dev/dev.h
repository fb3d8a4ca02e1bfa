#pragma once
// `cairn dev`: a whole cluster in one terminal, with the page and a prompt.

#include <cstdint>
#include <string>

#include "common/types.h"

namespace cairn::cli {

struct DevCommand {
  std::string directory = "cairn-dev";  ///< Where the cluster file and the nodes' data are.
  NodeId nodes = 5;                     ///< Of a new cluster file.
  std::uint16_t port = 8000;            ///< Of the page.
};

/// Runs until the user leaves, or SIGINT, SIGTERM or SIGHUP; then it stops all nodes. Returns the
/// exit code.
[[nodiscard]] int RunDev(const DevCommand& command);

}  // namespace cairn::cli
