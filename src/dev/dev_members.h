#pragma once
// Adds and removes the nodes of `cairn dev` as an operator would: requests the membership change,
// updates the cluster file, and starts or stops the process.

#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "base/common/status.h"
#include "client/member_change.h"
#include "dev/dev_nodes.h"
#include "dev/reserved_ports.h"

namespace cairn::dev {

/// Thread-safe. A change returns a message for the user once it is complete. It fails if it is
/// rejected, if it takes more than 30 s, or if another change is in progress.
class DevMembers {
 public:
  /// Returns a new client for the current cluster file.
  using ClientFactory = std::function<Result<std::unique_ptr<client::Client>>()>;

  /// The pointers are not owned. `on_progress` receives progress messages.
  DevMembers(ClientFactory open_client, DevNodes* nodes, ReservedPorts* ports,
             std::function<void(const std::string&)> on_progress);

  /// Adds the node; 0 means the lowest free id. Renames the files of a former node with that id.
  Result<std::string> Add(NodeId node) { return RunChange(&DevMembers::DoAdd, node); }
  /// Removes the node, and stops it once that is safe. Keeps its data directory.
  Result<std::string> Remove(NodeId node) { return RunChange(&DevMembers::DoRemove, node); }

 private:
  using ChangeFunction = Result<std::string> (DevMembers::*)(client::Client&,
                                                             const client::MembershipView&, NodeId);

  Result<std::string> RunChange(ChangeFunction change, NodeId node);
  Result<std::string> DoAdd(client::Client& client, const client::MembershipView& membership,
                            NodeId node);
  Result<std::string> DoRemove(client::Client& client, const client::MembershipView& membership,
                               NodeId node);
  /// Calls `on_recorded` once the member table has the change. If that fails, stops waiting.
  client::MemberChangeResult RequestAndWait(
      client::Client& client, const client::MemberChangeRequest& request,
      const std::function<Status(const client::MembershipView&)>& on_recorded) const;

  const ClientFactory open_client_;
  DevNodes* const nodes_;
  ReservedPorts* const ports_;
  const std::function<void(const std::string&)> on_progress_;
  std::mutex change_mutex_;
};

}  // namespace cairn::dev
