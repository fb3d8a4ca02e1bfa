#include "cli/admin/trace_recording.h"

#include <algorithm>
#include <utility>

#include "base/common/check.h"
#include "node/ports/http/page.h"
#include "node/ports/http/trace_tail.h"
#include "offline/inspect.h"

namespace cairn::cli {
namespace {

/// Returns false for heartbeats, reads, leases and signatures, which the page does not show.
bool IsRecorded(api::TraceEventType type) {
  using enum api::TraceEventType;
  constexpr api::TraceEventType kPeerEvents[] = {kPrepare,  kPromise,      kRefuse,
                                                 kTakeOver, kForwardWrite, kMorePeers};
  return (api::GetTraceTypeInfo(type).kind &
          (api::kTraceBlocks | api::kTraceDisk | api::kTraceReplay)) != 0 ||
         std::ranges::count(kPeerEvents, type) != 0;
}

}  // namespace

TraceRecording::TraceRecording(config::Cluster cluster, const std::vector<NodeId>& nodes)
    : cluster_(std::move(cluster)) {
  for (const NodeId node : nodes) {
    nodes_[node] = {};
  }
}

void TraceRecording::Add(const client::TraceFeed::Update& event) {
  using Kind = client::TraceFeed::Update::Kind;
  if (event.kind == Kind::kEvents) {
    return AddPart(event.node, event.part);
  }
  NodeState& state = nodes_[event.node];
  if (event.kind != Kind::kReachable && std::exchange(state.is_up, false)) {
    Append(event.node, {{"verb", event.kind == Kind::kUnreachable ? "silent" : "gap"},
                        {"time", state.last_seen}});
  }
}

void TraceRecording::AddPart(NodeId node, const api::TracePart& part) {
  NodeState& state = nodes_[node];
  const Micros start_time = part.events.empty() ? part.time : part.events.front().time;
  text::Json start = text::Json::parse(part.start, nullptr, /*allow_exceptions=*/false);
  if (state.run_id != part.life && (state.run_id != 0 || start.is_object())) {
    start = start.is_object() ? start : text::Json{{"time", start_time}};
    start["verb"] = "start";
    if (state.is_up) {
      Append(node, {{"verb", "silent"}, {"time", state.last_seen}});
    }
    Append(node, std::move(start));
  } else if (state.has_crashed) {
    return;
  } else if (state.run_id != 0 && !state.is_up) {
    Append(node, {{"verb", "answers"}, {"time", start_time}});
  }
  if (part.gap) {
    Append(node, {{"verb", "gap"}, {"time", start_time}});
  }
  for (const api::TraceEvent& event : part.events) {
    if (IsRecorded(event.type)) {
      text::Json json = ports::TraceEventJson(event);
      json.erase("text");
      Append(node, std::move(json));
    }
  }
  if (!part.crash.empty()) {
    Append(node, {{"verb", "crash"}, {"time", part.crash_time}, {"when", part.crash}});
  }
  state = {.run_id = part.life,
           .last_seen = part.time,
           .is_up = part.crash.empty(),
           .has_crashed = !part.crash.empty()};
}

void TraceRecording::Append(NodeId node, text::Json event) {
  event["node"] = node;
  events_.push_back(std::move(event));
}

void TraceRecording::ReadDirectories() {
  for (const auto& [node, state] : nodes_) {
    if (state.is_up) {
      continue;
    }
    Result<offline::Inspection> opened =
        offline::Inspection::Open(config::DefaultDataDirectory(cluster_, node));
    if (!opened.ok() || !opened->summary().problems.empty() ||
        opened->summary().identity.node != node) {
      continue;
    }
    offline::Inspection inspection = std::move(opened).value();
    text::Json event{
        {"verb", "directory"}, {"time", state.last_seen}, {"blocks", text::Json::array()}};
    const text::Json disk = offline::DiskSummaryJson(inspection.summary());
    for (const char* const field : {"promised", "accepted", "tip", "decided"}) {
      event[field] = disk[field];
    }
    const Status read = inspection.ReadBlocks({}, {}, [&event](Slot slot, const BlockPtr& block) {
      if (block != nullptr) {
        event["blocks"].push_back({{"slot", slot}, {"hash", block->hash.Hex()}});
      }
    });
    if (read.ok()) {
      Append(node, std::move(event));
    }
  }
}

std::string TraceRecording::Html() const {
  text::Json data{{"name", cluster_.name},
                  {"ids", text::Json::array()},
                  {"events", events_},
                  {"ends_early", is_full()}};
  for (const auto& [node, state] : nodes_) {
    data["ids"].push_back(node);
  }
  // Escape "<", so that no key or value can close the script element that holds the data.
  std::string escaped;
  for (const char c : text::Dump(data)) {
    escaped += c == '<' ? std::string("\\u003c") : std::string(1, c);
  }
  constexpr std::string_view kPlaceholder = "\"RECORDING\"";
  const ports::PageFile* const file = ports::FindPageFile("/recording.template");
  CAIRN_CHECK(file != nullptr, "the binary contains the template of recordings");
  std::string html(file->content);
  return html.replace(html.find(kPlaceholder), kPlaceholder.size(), escaped);
}

}  // namespace cairn::cli
