#pragma once
// `cairn recover DIR…`: when a majority of the disks is lost, no rule can help, and an operator
// decides that the cluster goes on from what a survivor holds. This command shows what the
// survivors hold and what may be lost, asks for the cluster's name, and makes new directories for
// all nodes (new_cluster.h). It never changes the old ones.

#include <iosfwd>
#include <optional>
#include <string>
#include <vector>

#include "base/common/types.h"

namespace cairn::offline {

struct RecoverCommand {
  std::vector<std::string> directories;
  std::string out;                          ///< Default: `recovered` beside the first directory.
  std::optional<std::string> cluster_name;  ///< If not given, the command asks for it.
  bool json = false;
  std::optional<Slot> up_to = {};  ///< The blocks above it are given up.
  /// The cluster file with the nodes of the new cluster; empty: it has the chain's members.
  std::string config = {};
  std::optional<Revision> bump = {};  ///< See RebuildOptions.
};

/// Prints the result to `out` and everything else to `err`. Returns the exit code: 2 if the name
/// was not that of the cluster; then nothing has changed.
[[nodiscard]] int RunRecover(const RecoverCommand& command, std::istream& in, std::ostream& out,
                             std::ostream& err);

}  // namespace cairn::offline
