#pragma once
// Collects the traces of a cluster's nodes. It polls all nodes at once, about twenty times a
// second, and continues where each node's last answer ended. If a node starts later, its events
// since the start are included.

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "client/link/route.h"

namespace cairn::client {

class TraceFeed {
 public:
  /// Collects events of these kinds (api/trace.h) from these nodes of the cluster, since `began`. No nodes
  /// mean all, also those that become members later.
  TraceFeed(config::Cluster cluster, const std::vector<NodeId>& nodes, std::uint32_t kinds,
            Environment environment, Micros began);
  TraceFeed(const TraceFeed&) = delete;
  TraceFeed& operator=(const TraceFeed&) = delete;

  /// Events of one node, or a change of its state.
  struct News {
    enum class Kind : std::uint8_t {
      kTold,
      kAnswers,  ///< For the first time, or again.
      kSilent,   ///< It has answered until now.
      kRefuses,  ///< It refuses this client, and is not asked again.
    };
    NodeId node = 0;
    Kind kind = Kind::kTold;
    api::TracePart part = {};
    Status refusal = {};
  };
  /// Polls the nodes, and returns what has come within a twentieth of a second.
  std::vector<News> Next();

 private:
  struct Source {
    Link& link;
    std::optional<std::uint64_t> question = std::nullopt;  // the open call
    Micros asked_at = 0;
    Micros delay = 0;  // how late the node may read a call
    bool opened = false;
    bool answers = false;
    bool refuses = false;
    bool has_more = false;
    std::uint64_t life = 0;
    std::uint64_t last = 0;
  };
  void AddSources();
  void Ask(Source& source, std::vector<News>* news);
  void Take(Source& source, const api::ClientReply& reply, std::vector<News>* news);

  Environment environment_;
  config::Cluster cluster_;
  ClusterView view_;
  Links links_;
  bool follows_members_;
  std::uint32_t kinds_;
  Micros began_;
  std::map<NodeId, Source> sources_;
};

}  // namespace cairn::client
