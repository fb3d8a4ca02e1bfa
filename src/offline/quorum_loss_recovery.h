#pragma once
// `cairn recover DIR…` lets an operator continue a cluster from a surviving directory after a
// majority of the disks is lost, which the protocol can't repair. It shows what the survivors hold
// and what may be lost, asks for the cluster's name as confirmation, and creates new directories
// for all nodes (new_cluster.h). It never changes the old directories.

#include <iosfwd>
#include <optional>
#include <string>
#include <vector>

#include "base/common/types.h"

namespace cairn::offline {

struct RecoverOptions {
  std::vector<std::string> directories;
  std::string out;                          ///< Default: `recovered` beside the first directory.
  std::optional<std::string> cluster_name;  ///< If not given, the command asks for it.
  bool json = false;
  std::optional<Slot> up_to = {};  ///< Blocks after this slot are discarded.
  /// The cluster file that lists the new nodes. If empty, the chain's members are kept.
  std::string config = {};
  std::optional<Revision> bump = {};  ///< See RebuildOptions.
  bool accepts_old_users = false;     ///< Allows `up_to` to drop changes of users.
};

/// Prints the result to `out` and everything else to `err`, and returns the exit code. If the
/// cluster name does not match, changes nothing and returns 2.
[[nodiscard]] int RunRecover(const RecoverOptions& options, std::istream& in, std::ostream& out,
                             std::ostream& err);

}  // namespace cairn::offline
