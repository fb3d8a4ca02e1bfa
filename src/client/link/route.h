#pragma once
// Chooses the next node to ask. The first is the preferred node, else the last known leader, else
// the node that answered last. Next comes the leader that the last answer named, then the others in
// turn. Nodes that were silent lately or refused this client come last, and so do those that the table of
// members lacks. Also explains why no node is left to ask, or why none answered.

#include <functional>
#include <map>
#include <set>
#include <string>

#include "client/link/cluster_view.h"
#include "client/link/link.h"
#include "client/operation.h"
#include "client/options.h"

namespace cairn::client {

using Links = std::map<NodeId, Link>;

/// Discards the calls that wait for a connection. Call it before a session's base falls: an abandoned write
/// with the old base could arrive after the session's eviction, and would overtake later writes.
void DropWaitingCalls(Links* links);

/// Makes the links follow the view's table of members, if that is new. No link is ever erased, so references
/// to them stay valid. Requires: the view has a file.
void FollowMembers(const Environment* environment, ClusterView* view, Links* links);

/// Whether the node runs at another address than the table has for it. Its successor may run there.
[[nodiscard]] bool RunsElsewhere(const api::StatusReport& report, const Member& member);

/// The preferred node for an operation's next call, after a call that preferred `first` has ended with
/// `last`. A retry starts at the next node, so that slow nodes can't hide the only one that serves. The
/// calls after a retry start at the node that answered it.
[[nodiscard]] NodeId NextStart(const Options& options, const Links& links, NodeId first,
                               const OperationResult& last);

class Route {
 public:
  /// The pointers are not owned. Requires: there is at least one link.
  Route(const Options& options, const Links* links, const ClusterView* view);

  [[nodiscard]] NodeId First() const;
  /// The node to ask after `last`, whose answer named `hint` as leader (0: none).
  [[nodiscard]] NodeId Next(NodeId last, NodeId hint);
  /// Notes that this node is asked now.
  void Asked(NodeId node) {
    round_.insert(node);
    asked_.insert(node);
  }
  /// All nodes that were asked, in any round.
  [[nodiscard]] const std::set<NodeId>& asked() const { return asked_; }
  /// Why no node will execute the request: all were asked, and each refuses this client
  /// permanently. Null if some node may still execute it.
  [[nodiscard]] const Status* Hopeless() const;
  /// The nodes that refuse this client, with their reasons; each part ends with "; ".
  [[nodiscard]] std::string Refusals() const;
  /// The node was not yet asked in this round, and was not silent lately.
  [[nodiscard]] bool Usable(NodeId node) const;

 private:
  [[nodiscard]] NodeId InTurn(NodeId last, const std::function<bool(const Link&)>& usable) const;

  NodeId preferred_;
  NodeId only_;  // 0: any may be asked
  const Links* links_;
  const ClusterView* view_;
  std::set<NodeId> round_;  // asked since every node was last asked
  std::set<NodeId> asked_;
};

}  // namespace cairn::client
