#pragma once
// Detects peer links that work in only one direction. Nodes dial each other, so a node that has
// moved can still send, while its peers dial its old address. Nothing else logs the cause.

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/common/types.h"

namespace cairn::node {

class OneWayLinkMonitor {
 public:
  explicit OneWayLinkMonitor(NodeId self) : self_(self) {}

  struct Link {
    NodeId node = 0;
    bool hears = false;    ///< Messages from the peer arrive.
    bool reaches = false;  ///< This node has a connection to the peer.
  };
  /// Returns true if the link has just become one-way, at most once a minute. Call it often.
  bool Poll(const Link& link, Micros now);
  /// Stops monitoring the link to `node`.
  void Forget(NodeId node) { links_.erase(node); }

  /// Returns the peers whose links have been one-way for a while, in ascending order.
  [[nodiscard]] std::vector<NodeId> nodes() const;
  /// Returns the warning with advice: to run `cairn member update` if `update_helps`, or else to
  /// edit the cluster files. `addresses` is where `node` is dialed. Requires: `node` is in nodes().
  [[nodiscard]] std::string Describe(NodeId node, const std::string& addresses,
                                     bool update_helps) const;

 private:
  struct LinkHistory {
    Link link = {};
    Micros since = 0;  // When `link` last changed.
    bool heard_once = false;
    bool one_way = false;
    std::optional<Micros> logged_at = std::nullopt;
  };
  NodeId self_;
  std::map<NodeId, LinkHistory> links_;
};

}  // namespace cairn::node
