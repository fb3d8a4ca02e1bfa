#include "door/http/feed.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>

#include "json/block_json.h"
#include "json/status_json.h"
#include "system/clock.h"

namespace cairn::door {
namespace {

using text::Json;

constexpr std::chrono::milliseconds kEvery{250};
// Viewers hear of a node at least so often, and know by that that it is alive.
constexpr Micros kAtLeastEvery = kSecond;
constexpr Micros kPatience = 2 * kSecond;
// Blocks in one event. A page shows no more in a row.
constexpr Slot kMostBlocks = 8;

Json EventJson(const api::TraceEvent& event) {
  Json json{{"verb", std::string(api::RowOf(event.verb).name)}, {"time", event.time}};
  if (event.to != 0) {
    json["to"] = event.to;
  }
  if (event.slot != 0) {
    json["slot"] = event.slot;
  }
  if (event.cut) {
    json["cut"] = true;
  }
  json["text"] = api::Describe(event);
  return json;
}

}  // namespace

Feed::Feed(HttpFacts facts, Ask ask)
    : facts_(std::move(facts)), ask_(std::move(ask)), thread_([this] { Run(); }) {}

Feed::~Feed() {
  {
    const std::lock_guard lock(mutex_);
    end_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

void Feed::Add(std::shared_ptr<HttpConnection> viewer) {
  viewers_.Add(std::move(viewer));
  {
    const std::lock_guard lock(mutex_);
    last_event_.clear();  // a new viewer knows nothing yet
  }
  changed_.notify_all();
}

void Feed::Run() {
  std::unique_lock lock(mutex_);
  while (!end_) {
    if (viewers_.count() == 0) {
      changed_.wait(lock, [this] { return end_ || viewers_.count() > 0; });
      continue;
    }
    const std::string last = std::exchange(last_event_, {});
    lock.unlock();
    std::string event = NextEvent();
    const Micros now = system::MonotonicNow();
    if (event != last || now - last_time_ >= kAtLeastEvery) {
      viewers_.Tell(event);
      last_time_ = now;
    }
    lock.lock();
    last_event_ = std::move(event);
    changed_.wait_for(lock, kEvery, [this] { return end_; });
  }
}

std::string Feed::NextEvent() {
  Json event{{"node", NodeNow()}, {"blocks", Json::array()}, {"trace", Json::array()}};
  const Json& node = event["node"];
  // A node that is paused answers only questions about itself.
  if (node["reachable"] == true && node["role"] != "paused") {
    event["blocks"] = NewBlocks(node["decided"].get<Slot>());
    event["trace"] = NewTrace();
  }
  event["log"] = NewLog();
  return text::Dump(event);
}

Json Feed::NodeNow() {
  const auto reply = ask_(api::StatusCall{}, kPatience);
  const auto* report = reply ? std::get_if<api::StatusReport>(&*reply) : nullptr;
  return json::LiveNodeJson(facts_.self, report);
}

Json Feed::NewBlocks(Slot decided) {
  Json blocks = Json::array();
  if (decided == told_decided_) {
    return blocks;
  }
  const Slot first = std::max(told_decided_ < decided ? told_decided_ + 1 : 0,
                              decided - std::min(decided, kMostBlocks - 1));
  const auto reply = ask_(api::ChainCall{first, decided}, kPatience);
  if (const auto* part = reply ? std::get_if<api::ChainPart>(&*reply) : nullptr) {
    for (const BlockPtr& block : part->blocks) {
      blocks.push_back(json::BlockSummary(*block));
      told_decided_ = block->slot();
    }
  }
  return blocks;
}

Json Feed::NewTrace() {
  Json events = Json::array();
  const auto reply =
      ask_(api::TraceCall{.kinds = api::kTraceAll, .life = trace_life_, .after = trace_last_},
           kPatience);
  if (const auto* part = reply ? std::get_if<api::TracePart>(&*reply) : nullptr) {
    trace_life_ = part->life;
    trace_last_ = part->last;
    for (const api::TraceEvent& event : part->events) {
      // What came from another node is told by that node.
      const bool mine = event.from == 0 || event.verb == api::TraceVerb::kDecided;
      if (mine) {
        events.push_back(EventJson(event));
      }
    }
  }
  return events;
}

Json Feed::NewLog() {
  Json lines = Json::array();
  for (const LogLine& line : facts_.log(log_last_)) {
    lines.push_back(LogJson(line));
    log_last_ = line.number;
  }
  return lines;
}

}  // namespace cairn::door
