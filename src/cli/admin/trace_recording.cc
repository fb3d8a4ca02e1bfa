#include "cli/admin/trace_recording.h"

#include <algorithm>
#include <utility>

#include "api/json/block_json.h"
#include "api/json/status_json.h"
#include "base/common/check.h"
#include "node/door/http/page.h"
#include "node/door/http/trace_tail.h"

namespace cairn::cli {
namespace {

/// A node delivers its last events only if it was polled within a second, so no call may take long.
constexpr Micros kRecordingTimeout = 300'000;
/// The page shows at most this many slots.
constexpr Slot kRecordedSlots = 8;

/// Returns false for heartbeats, reads, leases and signatures, which the page does not show.
bool IsRecorded(api::TraceVerb verb) {
  using enum api::TraceVerb;
  constexpr api::TraceVerb kOfPeers[] = {kPrepare,  kPromise,      kRefuse,
                                         kTakeOver, kForwardWrite, kMorePeers};
  return (api::RowOf(verb).kind & (api::kTraceBlocks | api::kTraceDisk)) != 0 ||
         std::ranges::count(kOfPeers, verb) != 0;
}

}  // namespace

TraceRecording::TraceRecording(client::Client* client, const std::vector<NodeId>& nodes)
    : client_(client) {
  client_->SetTimeout(kRecordingTimeout);
  for (const NodeId node : nodes) {
    lanes_[node] = {};
  }
}

void TraceRecording::Add(const client::TraceFeed::News& report) {
  using Kind = client::TraceFeed::News::Kind;
  Lane& lane = lanes_.at(report.node);
  if (report.kind == Kind::kTold) {
    AddPart(report.node, report.part);
  } else if (report.kind != Kind::kAnswers && !lane.has_crashed) {
    Append(report.node,
           {{"verb", report.kind == Kind::kSilent ? "silent" : "gap"}, {"time", latest_ + 1}});
    lane.needs_status = true;
    lane.status.reset();
  }
}

void TraceRecording::AddPart(NodeId node, const api::TracePart& part) {
  Lane& lane = lanes_.at(node);
  const Micros began = part.events.empty() ? part.time : part.events.front().time - 1;
  const bool has_restarted = lane.run != 0 && lane.run != part.life;
  lane.run = part.life;
  if (has_restarted) {
    lane = {.run = part.life, .incarnation = lane.incarnation, .start = events_.size()};
    Append(node, {{"verb", "start"}, {"time", began}});
  }
  if (part.gap) {
    Append(node, {{"verb", "gap"}, {"time", began}});
    lane = {.run = part.life, .incarnation = lane.incarnation, .start = lane.start};
  }
  for (const api::TraceEvent& event : part.events) {
    AddEvent(node, event);
  }
  if (lane.status && (part.events.size() < api::kMostTraceEvents || !part.crash.empty())) {
    (*lane.status)["time"] = part.crash.empty() ? part.time : part.crash_time;
    Append(node, *std::exchange(lane.status, std::nullopt));
  }
  if (!part.crash.empty()) {
    if (!std::exchange(lane.has_crashed, true)) {
      Append(node, {{"verb", "crash"}, {"time", part.crash_time}, {"when", part.crash}});
    }
  } else if (const auto report = lane.needs_status ? StatusOf(node) : std::nullopt) {
    const api::ReplicaStatus& now = report->replica;
    if (const auto start = std::exchange(lane.start, std::nullopt)) {
      events_[*start]["same_disk"] = report->incarnation == lane.incarnation;
    }
    lane.needs_status = false;
    lane.incarnation = report->incarnation;
    lane.status = text::Json{{"verb", "status"},
                             {"role", now.role},
                             {"promised", json::BallotJson(now.promised)},
                             {"accepted", json::BallotJson(now.accepted)},
                             {"decided", now.decided},
                             {"tip", now.tip}};
    FetchBlocks(node, now.decided - std::min(now.decided, kRecordedSlots), now.decided);
  }
}

void TraceRecording::AddEvent(NodeId node, const api::TraceEvent& event) {
  // Heartbeats cross every link, so they show when a link is cut or restored.
  std::set<NodeId>& cuts = lanes_.at(node).cuts;
  if (event.to != 0 && (event.cut ? cuts.insert(event.to).second : cuts.erase(event.to) != 0)) {
    Append(node, {{"verb", "links"}, {"time", event.time}, {"cuts", cuts}});
  }
  if (IsRecorded(event.verb)) {
    text::Json json = door::TraceEventJson(event);
    json.erase("text");
    Append(node, std::move(json));
  }
  if (event.verb == api::TraceVerb::kDecided) {
    FetchBlocks(node, std::max(event.first, event.slot - std::min(event.slot, kRecordedSlots)),
                event.slot);
  }
}

void TraceRecording::Append(NodeId node, text::Json event) {
  latest_ = std::max(latest_, event["time"].get<Micros>());
  event["node"] = node;
  events_.push_back(std::move(event));
}

std::optional<api::StatusReport> TraceRecording::StatusOf(NodeId node) {
  Result<api::StatusReport> report =
      client::Expect<api::StatusReport>(client_->Ask(node, api::StatusCall{}, true));
  return report.ok() ? std::optional(std::move(report).value()) : std::nullopt;
}

void TraceRecording::FetchBlocks(NodeId node, Slot first, Slot last) {
  while (first <= last && (first == 0 || blocks_.contains(first))) {
    ++first;
  }
  if (first > last || !client_->link(node).Connected()) {
    return;
  }
  const Result<api::ChainPart> part =
      client::Expect<api::ChainPart>(client_->Ask(node, api::ChainCall{first, last}, false));
  if (!part.ok()) {
    return;  // Another node's decision leads to the next attempt.
  }
  for (const BlockPtr& block : part->blocks) {
    if (block->slot() <= part->decided) {
      blocks_[block->slot()] = json::BlockSummary(*block);
    }
  }
}

std::string TraceRecording::Html() const {
  text::Json data{{"name", client_->cluster().name},
                  {"ids", text::Json::array()},
                  {"voters", client_->nodes().size()},
                  {"blocks", text::Json::array()},
                  {"events", events_}};
  if (const Members* const table = client_->members()) {
    data["voters"] = std::ranges::count(table->all, MemberRole::kVoter, &Member::role);
  }
  for (const config::NodeAddress& node : client_->nodes()) {
    data["ids"].push_back(node.id);
  }
  for (const auto& [slot, block] : blocks_) {
    data["blocks"].push_back(block);
  }
  // Without "<", no key or value can end the script element that holds the data.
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
