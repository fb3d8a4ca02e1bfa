#pragma once
// `cairn trace --html`: collects the events of all nodes and embeds them in one HTML file, which
// replays them (node/ports/http/page/recording.js). The live page gets the same events, so both
// show the same steps.

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/text/json.h"
#include "client/trace_feed.h"
#include "config/cluster.h"

namespace cairn::cli {

class TraceRecording {
 public:
  /// Keeps the file near 2 MB, which a browser renders in seconds.
  static constexpr std::size_t kMaxEvents = 10'000;

  /// `nodes` are the nodes that are traced from the start.
  TraceRecording(config::Cluster cluster, const std::vector<NodeId>& nodes);

  void Add(const client::TraceFeed::Update& event);
  /// Records the disk state of each node that is down, if its default data directory is local.
  void ReadDirectories();
  [[nodiscard]] std::size_t size() const { return events_.size(); }
  [[nodiscard]] bool is_full() const { return size() >= kMaxEvents; }
  /// Returns a self-contained page.
  [[nodiscard]] std::string Html() const;

 private:
  struct NodeState {
    std::uint64_t run_id = 0;  // identifies the node's process
    Micros last_seen = 0;      // by the node's clock
    bool is_up = false;
    bool has_crashed = false;
  };

  void AddPart(NodeId node, const api::TracePart& part);
  void Append(NodeId node, text::Json event);

  config::Cluster cluster_;
  std::map<NodeId, NodeState> nodes_;
  text::Json events_ = text::Json::array();
};

}  // namespace cairn::cli
