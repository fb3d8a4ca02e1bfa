#pragma once
// Produces a log line when a peer falls silent, and another when it is heard again. The lines are
// rate-limited, so a flapping link does not flood the log.

#include <map>
#include <optional>
#include <string>

#include "base/common/types.h"

namespace cairn::node {

class PeerMonitor {
 public:
  /// Records whether this node `hears` the peer, and returns any line to log. Call it often.
  std::optional<std::string> Poll(NodeId node, bool hears, Micros now);
  /// Stops monitoring `node`, whose silence is expected.
  void Forget(NodeId node) { nodes_.erase(node); }

 private:
  struct PeerHistory {
    bool heard_once = false;
    bool hears = false;
    bool reported = false;   // The current silence was logged.
    Micros last_heard = 0;   // Initially when monitoring began.
    Micros reported_at = 0;  // 0 means never.
    int unreported = 0;      // Silences since the last log line.
  };
  std::map<NodeId, PeerHistory> nodes_;
};

}  // namespace cairn::node
