#pragma once
// Finds the links that work in one direction only. Each node dials the other, so a node that has moved is
// still heard, while the others dial its old address. Neither end would otherwise say why it waits.

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/common/types.h"

namespace cairn::node {

class OneWayWatch {
 public:
  explicit OneWayWatch(NodeId self) : self_(self) {}

  struct Link {
    NodeId node = 0;
    bool hears = false;    ///< Frames of that node arrive.
    bool reaches = false;  ///< This node has a connection to it.
  };
  /// Call it often. Returns whether the link is to be logged now, which is once a minute at most.
  bool Look(const Link& link, Micros now);
  /// This node expects nothing of `node`.
  void Forget(NodeId node) { links_.erase(node); }

  /// The nodes whose links have worked one way for a while, ascending.
  [[nodiscard]] std::vector<NodeId> nodes() const;
  /// A sentence with what to do. `addresses`: where the node is dialled. `update_helps`: the advice is
  /// `cairn member update`, and not a new cluster file. Requires: the node is among nodes().
  [[nodiscard]] std::string Describe(NodeId node, const std::string& addresses,
                                     bool update_helps) const;

 private:
  struct Seen {
    Link link = {};
    Micros since = 0;  // it has been like that
    bool heard_once = false;
    bool one_way = false;
    std::optional<Micros> logged_at = std::nullopt;
  };
  NodeId self_;
  std::map<NodeId, Seen> links_;
};

}  // namespace cairn::node
