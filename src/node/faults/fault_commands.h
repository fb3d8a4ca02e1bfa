#pragma once
// FaultCommands runs the commands that inject faults into a node, for the console and for clients.
// Each command logs what it has done and returns that message. All but Reconnect return kDenied
// unless the cluster file allows faults.

#include <string>
#include <vector>

#include "api/call.h"
#include "net/peers/peer_network.h"
#include "node/faults/fault_injector.h"
#include "node/observe/trace.h"
#include "node/settings.h"

namespace cairn::node {

class FaultCommands {
 public:
  /// The pointers are not owned.
  FaultCommands(NodeId self, const Settings* settings, net::PeerNetwork* peers,
                FaultInjector* injector, Trace* trace)
      : self_(self), settings_(settings), peers_(peers), injector_(injector), trace_(trace) {}

  /// Runs the command that a client's call names.
  Result<std::string> Run(const api::FaultCall& call);
  /// Cuts or restores the link between nodes a and b. Returns kUsage unless this node is one end.
  Result<std::string> ChangeLink(bool cut, NodeId a, NodeId b);
  /// Kills this process. Returns only if faults are denied.
  Status FailProcess();
  /// Begins or ends a delay, a pause or another fault of FaultInjector.
  Result<std::string> Inject(const api::FaultCall& call);
  /// Closes the connections to all nodes and reopens them, except those to `excluded`. Until the
  /// next Reconnect, this node exchanges no messages with the excluded nodes.
  std::string Reconnect(const std::vector<NodeId>& excluded);

  /// Returns whether this node dials `node`.
  [[nodiscard]] bool HasPeer(NodeId node) const;
  [[nodiscard]] const std::vector<NodeId>& excluded_nodes() const { return excluded_nodes_; }

 private:
  [[nodiscard]] Status CheckAllowed() const;

  NodeId self_;
  const Settings* settings_;
  net::PeerNetwork* peers_;
  FaultInjector* injector_;
  Trace* trace_;
  std::vector<NodeId> excluded_nodes_;
};

}  // namespace cairn::node
