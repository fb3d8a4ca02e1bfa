#pragma once
// `cairn trace --html`: collects the events of all nodes in the form that the page replays
// (node/door/http/page/recording.js), and puts them into one HTML file. The events are those that the live
// page gets, so both show the same steps.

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
  /// Keeps the file near 2 MB, which a browser draws in seconds.
  static constexpr std::size_t kMaxEvents = 10'000;

  /// `nodes` are the nodes that are watched from the start.
  TraceRecording(config::Cluster cluster, const std::vector<NodeId>& nodes);

  void Add(const client::TraceFeed::News& report);
  /// Records the disks of the nodes that are down, if this machine has their default data directories.
  void ReadDirectories();
  [[nodiscard]] std::size_t size() const { return events_.size(); }
  /// Returns a page that needs no other file.
  [[nodiscard]] std::string Html() const;

 private:
  struct Lane {
    std::uint64_t run = 0;  // identifies the node's process
    Micros heard = 0;       // by the node's clock
    bool is_up = false;
    bool has_crashed = false;
  };

  void AddPart(NodeId node, const api::TracePart& part);
  void Append(NodeId node, text::Json event);

  config::Cluster cluster_;
  std::map<NodeId, Lane> lanes_;
  text::Json events_ = text::Json::array();
};

}  // namespace cairn::cli
