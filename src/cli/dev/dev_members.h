#pragma once
// Adds and removes the nodes of `cairn dev`. It does what an operator does: it orders the change, writes
// the cluster file, and starts or stops the process. Any thread may call it.

#include <functional>
#include <mutex>
#include <string>

#include "base/common/status.h"
#include "cli/dev/dev_nodes.h"
#include "cli/dev/held_ports.h"
#include "client/member_change.h"

namespace cairn::cli {

/// A change returns a sentence when it is done, and an error if it is refused or takes half a minute.
class DevMembers {
 public:
  /// The pointers are not owned. `say` gets sentences about the progress.
  DevMembers(std::string cluster_file, DevNodes* nodes, HeldPorts* ports,
             std::function<void(const std::string&)> say);

  /// `node` 0: the lowest free id. What an earlier node with that id has left is renamed.
  Result<std::string> Add(NodeId node) { return Change(&DevMembers::AddWith, node); }
  /// The node is stopped once it may be switched off. Its directory stays.
  Result<std::string> Remove(NodeId node) { return Change(&DevMembers::RemoveWith, node); }

 private:
  using Step = Result<std::string> (DevMembers::*)(client::Client&, const client::Roll&, NodeId);

  Result<std::string> Change(Step step, NodeId node);
  Result<std::string> AddWith(client::Client& client, const client::Roll& roll, NodeId node);
  Result<std::string> RemoveWith(client::Client& client, const client::Roll& roll, NodeId node);
  /// `recorded` runs when the table has the order; its failure ends the wait.
  client::ChangeOutcome Follow(client::Client& client, const client::MemberOrder& order,
                               const std::function<Status(const client::Roll&)>& recorded) const;

  const std::string cluster_file_;
  DevNodes* const nodes_;
  HeldPorts* const ports_;
  const std::function<void(const std::string&)> say_;
  std::mutex changing_;
};

}  // namespace cairn::cli
