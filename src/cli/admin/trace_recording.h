#pragma once
// `cairn trace --html`: collects the events of all nodes in the form that the page replays
// (node/door/http/page/recording.js), and puts them into one HTML file.

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/text/json.h"
#include "client/client.h"
#include "client/trace_feed.h"

namespace cairn::cli {

class TraceRecording {
 public:
  /// Keeps the file near 1 MB, which a browser draws in seconds.
  static constexpr std::size_t kMaxEvents = 10'000;

  /// Asks `client` for the status and the blocks of these nodes, and shortens its timeout. The
  /// client must outlive this object.
  TraceRecording(client::Client* client, const std::vector<NodeId>& nodes);

  void Add(const client::TraceFeed::News& report);
  [[nodiscard]] std::size_t size() const { return events_.size(); }
  /// Returns a page that needs no other file.
  [[nodiscard]] std::string Html() const;

 private:
  struct Lane {
    std::uint64_t run = 0;  // identifies the node's process
    Incarnation incarnation = 0;
    /// The index of a start event, until a status shows whether the node has kept its disk.
    std::optional<std::size_t> start = {};
    bool has_crashed = false;
    bool needs_status = true;
    std::optional<text::Json> status = {};  // is added after the events that preceded it
    std::set<NodeId> cuts = {};
  };

  void AddPart(NodeId node, const api::TracePart& part);
  void AddEvent(NodeId node, const api::TraceEvent& event);
  void Append(NodeId node, text::Json event);
  [[nodiscard]] std::optional<api::StatusReport> StatusOf(NodeId node);
  /// Fetches the summaries of the decided blocks first..last, unless they are known.
  void FetchBlocks(NodeId node, Slot first, Slot last);

  client::Client* client_;
  std::map<NodeId, Lane> lanes_;
  text::Json events_ = text::Json::array();
  std::map<Slot, text::Json> blocks_;
  Micros latest_ = 0;
};

}  // namespace cairn::cli
