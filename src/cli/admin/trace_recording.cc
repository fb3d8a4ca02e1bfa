#include "cli/admin/trace_recording.h"

#include <algorithm>
#include <utility>

#include "base/common/check.h"
#include "cli/offline/inspect.h"
#include "node/door/http/page.h"
#include "node/door/http/trace_tail.h"

namespace cairn::cli {
namespace {

/// Returns false for heartbeats, reads, leases and signatures, which the page does not show.
bool IsRecorded(api::TraceVerb verb) {
  using enum api::TraceVerb;
  constexpr api::TraceVerb kOfPeers[] = {kPrepare,  kPromise,      kRefuse,
                                         kTakeOver, kForwardWrite, kMorePeers};
  return (api::RowOf(verb).kind & (api::kTraceBlocks | api::kTraceDisk | api::kTraceReplay)) != 0 ||
         std::ranges::count(kOfPeers, verb) != 0;
}

}  // namespace

TraceRecording::TraceRecording(config::Cluster cluster, const std::vector<NodeId>& nodes)
    : cluster_(std::move(cluster)) {
  for (const NodeId node : nodes) {
    lanes_[node] = {};
  }
}

void TraceRecording::Add(const client::TraceFeed::News& report) {
  using Kind = client::TraceFeed::News::Kind;
  if (report.kind == Kind::kTold) {
    return AddPart(report.node, report.part);
  }
  Lane& lane = lanes_[report.node];
  if (report.kind != Kind::kAnswers && std::exchange(lane.is_up, false)) {
    Append(report.node,
           {{"verb", report.kind == Kind::kSilent ? "silent" : "gap"}, {"time", lane.heard}});
  }
}

void TraceRecording::AddPart(NodeId node, const api::TracePart& part) {
  Lane& lane = lanes_[node];
  const Micros began = part.events.empty() ? part.time : part.events.front().time;
  text::Json start = text::Json::parse(part.start, nullptr, /*allow_exceptions=*/false);
  if (lane.run != part.life && (lane.run != 0 || start.is_object())) {
    start = start.is_object() ? start : text::Json{{"time", began}};
    start["verb"] = "start";
    Append(node, std::move(start));
  } else if (lane.has_crashed) {
    return;
  } else if (lane.run != 0 && !lane.is_up) {
    Append(node, {{"verb", "answers"}, {"time", began}});
  }
  if (part.gap) {
    Append(node, {{"verb", "gap"}, {"time", began}});
  }
  for (const api::TraceEvent& event : part.events) {
    if (IsRecorded(event.verb)) {
      text::Json json = door::TraceEventJson(event);
      json.erase("text");
      Append(node, std::move(json));
    }
  }
  if (!part.crash.empty()) {
    Append(node, {{"verb", "crash"}, {"time", part.crash_time}, {"when", part.crash}});
  }
  lane = {.run = part.life,
          .heard = part.time,
          .is_up = part.crash.empty(),
          .has_crashed = !part.crash.empty()};
}

void TraceRecording::Append(NodeId node, text::Json event) {
  event["node"] = node;
  events_.push_back(std::move(event));
}

void TraceRecording::ReadDirectories() {
  for (const auto& [node, lane] : lanes_) {
    if (lane.is_up) {
      continue;
    }
    Result<offline::Inspection> opened =
        offline::Inspection::Open(config::DefaultDataDirectory(cluster_, node));
    if (!opened.ok() || !opened->summary().problems.empty() ||
        opened->summary().identity.node != node) {
      continue;
    }
    offline::Inspection inspection = std::move(opened).value();
    text::Json event{{"verb", "directory"}, {"time", lane.heard}, {"blocks", text::Json::array()}};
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
  text::Json data{{"name", cluster_.name}, {"ids", text::Json::array()}, {"events", events_}};
  for (const auto& [node, lane] : lanes_) {
    data["ids"].push_back(node);
  }
  // Escape "<", so that no key or value can close the script element that holds the data.
  std::string escaped;
  for (const char letter : text::Dump(data)) {
    escaped += letter == '<' ? std::string("\\u003c") : std::string(1, letter);
  }
  constexpr std::string_view kPlaceholder = "\"RECORDING\"";
  const door::PageFile* const file = door::FindPageFile("/recording.template");
  CAIRN_CHECK(file != nullptr, "the binary contains the template of recordings");
  std::string html(file->content);
  return html.replace(html.find(kPlaceholder), kPlaceholder.size(), escaped);
}

}  // namespace cairn::cli
