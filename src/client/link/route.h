#pragma once
// Chooses which node a client tries next. It starts with the preferred node, else the last known
// leader, else the node that last settled a request. Then it follows the leader hint of each reply,
// or else goes round-robin. Non-members, and nodes that recently timed out or refused this client,
// come last.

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

/// Discards calls that are queued on disconnected links. Call it before lowering a session's base
/// slot (api/ops/session.h): an abandoned write with the old base could arrive after the session's
/// eviction, and overtake later writes.
void DropQueuedCalls(Links* links);

/// Applies the view's member table to the links, if the table is new. Never erases a link, so
/// references stay valid. Requires: `view->cluster_file` is set.
void UpdateLinks(const Environment* environment, ClusterView* view, Links* links);

/// Returns true if the reporting node listens at another address than the member table has. Its
/// replacement may be running at the table's address.
[[nodiscard]] bool RunsAtOtherAddress(const api::StatusReport& report, const Member& member);

/// Returns the node to prefer for an operation's next call, given that the previous call preferred
/// `first` and ended with `last`. A retry starts at the next node, so that slow nodes can't hide
/// the only working one. Calls after a retry start at the node that answered it.
[[nodiscard]] NodeId NextPreferredNode(const Options& options, const Links& links, NodeId first,
                                       const OperationResult& last);

class Route {
 public:
  /// The pointers are not owned. Requires: there is at least one link.
  Route(const Options& options, const Links* links, const ClusterView* view);

  [[nodiscard]] NodeId First() const;
  /// Returns the node to try after `last`, whose reply named `hint` as the leader (0 if none).
  [[nodiscard]] NodeId Next(NodeId last, NodeId hint);
  void MarkTried(NodeId node) {
    tried_this_round_.insert(node);
    tried_.insert(node);
  }
  /// Returns all nodes that were tried, in any round.
  [[nodiscard]] const std::set<NodeId>& tried() const { return tried_; }
  /// Returns a refusal if all nodes were tried and each refuses this client permanently, or null if
  /// some node may still execute the request.
  [[nodiscard]] const Status* PermanentRefusal() const;
  /// Lists the nodes that refuse this client, grouped by reason. Each group ends with "; ".
  [[nodiscard]] std::string DescribeRefusals() const;
  /// Returns true if the node was not yet tried in this round, and has not timed out recently.
  [[nodiscard]] bool IsUsable(NodeId node) const;

 private:
  [[nodiscard]] NodeId NextMatching(NodeId last,
                                    const std::function<bool(const Link&)>& usable) const;

  NodeId preferred_;
  NodeId only_node_;  // The only node to try; 0 allows all.
  const Links* links_;
  const ClusterView* view_;
  std::set<NodeId> tried_this_round_;
  std::set<NodeId> tried_;
};

}  // namespace cairn::client
