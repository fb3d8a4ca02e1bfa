#pragma once
// Adds and removes the nodes of `cairn dev` as an operator would: requests the membership change,
// updates the cluster file, and starts or stops the process.

#include <functional>
#include <mutex>
#include <string>

#include "base/common/status.h"
#include "cli/dev/dev_nodes.h"
#include "cli/dev/held_ports.h"
#include "client/member_change.h"

namespace cairn::cli {

/// Thread-safe. A change returns a message for the user once it is complete. It fails if it is
/// rejected, if it takes more than 30 s, or if another change is in progress.
class DevMembers {
 public:
  /// The pointers are not owned. `on_progress` receives progress messages.
  DevMembers(std::string cluster_file, DevNodes* nodes, HeldPorts* ports,
             std::function<void(const std::string&)> say);

  /// Adds the node; 0 means the lowest free id. Renames the files of a former node with that id.
  Result<std::string> Add(NodeId node) { return Change(&DevMembers::AddWith, node); }
  /// Removes the node, and stops it once that is safe. Keeps its data directory.
  Result<std::string> Remove(NodeId node) { return Change(&DevMembers::RemoveWith, node); }

 private:
  using Step = Result<std::string> (DevMembers::*)(client::Client&, const client::Roll&, NodeId);

  Result<std::string> Change(Step step, NodeId node);
  Result<std::string> AddWith(client::Client& client, const client::Roll& roll, NodeId node);
  Result<std::string> RemoveWith(client::Client& client, const client::Roll& roll, NodeId node);
  /// Calls `on_recorded` once the member table has the change. If that fails, stops waiting.
  client::ChangeOutcome Follow(client::Client& client, const client::MemberOrder& order,
                               const std::function<Status(const client::Roll&)>& recorded) const;

  const std::string cluster_file_;
  DevNodes* const nodes_;
  HeldPorts* const ports_;
  const std::function<void(const std::string&)> say_;
  std::mutex changing_;
};

}  // namespace cairn::cli
