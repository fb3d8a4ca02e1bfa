#pragma once
// Streams the trace events of a cluster's nodes. It polls all nodes at once, about twenty times per
// second, and resumes where each node's last reply ended. If a node starts later, its events since
// its start are included.

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "client/link/loop.h"

namespace cairn::client {

class TraceFeed {
 public:
  /// Collects events of the given `kinds` (api/trace.h) since the time `began`. If `nodes` is
  /// empty, collects from all nodes, including those that become members later.
  TraceFeed(config::Cluster cluster, const std::vector<NodeId>& nodes, std::uint32_t kinds,
            Environment environment, Micros began);
  TraceFeed(const TraceFeed&) = delete;
  TraceFeed& operator=(const TraceFeed&) = delete;

  /// A batch of events from one node, or a change in its reachability.
  struct Update {
    enum class Kind : std::uint8_t {
      kEvents,       ///< `part` has the events.
      kReachable,    ///< The node replies, for the first time or again.
      kUnreachable,  ///< The node has stopped replying.
      kRefused,      ///< The node refuses this client (see `refusal`), and is not polled again.
    };
    NodeId node = 0;
    Kind kind = Kind::kEvents;
    api::TracePart part = {};
    Status refusal = {};
  };
  /// Polls the nodes, and returns the updates that arrive within 50 ms.
  std::vector<Update> Poll();

 private:
  struct Source {
    Link& link;
    std::optional<std::uint64_t> pending_call = std::nullopt;  // Id of the unanswered call.
    Micros sent_at = 0;
    Micros delay = 0;  // How late the node may read a call.
    bool opened = false;
    bool is_reachable = false;
    bool is_refused = false;
    bool has_more = false;
    std::uint64_t run_id = 0;
    std::uint64_t last_event = 0;
  };
  void AddSources();
  void SendPoll(Source& source);
  void HandleReply(Source& source, const api::ClientReply& reply);

  Loop loop_;
  std::vector<NodeId> chosen_;  // Empty for all members.
  std::vector<Update> updates_;
  std::uint32_t kinds_;
  Micros began_;
  std::map<NodeId, Source> sources_;
};

}  // namespace cairn::client
