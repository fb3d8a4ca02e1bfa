#pragma once
// Log lines about the other nodes: one when a node falls silent, and one when it is heard again.
// The number of lines stays small, however often a link comes and goes.

#include <map>
#include <optional>
#include <string>

#include "base/common/types.h"

namespace cairn::node {

class PeerWatch {
 public:
  /// `hears`: whether this node hears `node` at `now`. Call it often. Returns a sentence if there
  /// is news.
  std::optional<std::string> Look(NodeId node, bool hears, Micros now);
  /// This node ignores `node` on purpose, so its silence is no news.
  void Forget(NodeId node) { nodes_.erase(node); }

 private:
  struct Seen {
    bool heard_once = false;
    bool hears = false;
    bool reported = false;   // as silent
    Micros last_heard = 0;   // before the first time: when the watch began
    Micros reported_at = 0;  // 0: never
    int unreported = 0;      // silences since the last line
  };
  std::map<NodeId, Seen> nodes_;
};

}  // namespace cairn::node
