#include "door/http/feed.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "json/block_json.h"
#include "json/status_json.h"

namespace cairn::door {
namespace {

using net::http::ExchangePtr;
using text::Json;

constexpr Micros kEvery = 250'000;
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

Feed::Feed(const HttpFacts* facts, Runner* runner)
    : facts_(facts), loop_(&runner->bridge().loop()), task_(runner, ThisProgram()) {}

bool Feed::Add(const ExchangePtr& viewer) {
  std::erase_if(viewers_, [](const ExchangePtr& one) { return !one->open(); });
  // A viewer is never idle, so it never gives way to a health check.
  if (viewers_.size() >= std::min(kMostViewers, facts_->most_connections / 2)) {
    return false;
  }
  // Without the second header, nginx holds events back.
  viewer->Begin(WithCors(viewer->request(), {.type = "text/event-stream",
                                             .headers = {{"Cache-Control", "no-store"},
                                                         {"X-Accel-Buffering", "no"}}}));
  viewers_.push_back(viewer);
  last_event_.clear();  // a new viewer knows nothing yet
  if (!std::exchange(runs_, true)) {
    Ask(api::StatusCall{}, &Feed::TakeStatus);
  }
  return true;
}

void Feed::SendAway() {
  for (const ExchangePtr& viewer : std::exchange(viewers_, {})) {
    viewer->End({});
  }
}

void Feed::Ask(api::CallBody call, void (Feed::*take)()) {
  call_.emplace(std::move(call), ops::Terms{.patience = kPatience});
  task_.Run(&*call_, [this, take](Task::Event /*event*/) { (this->*take)(); });
}

void Feed::TakeStatus() {
  const auto* report = std::get_if<api::StatusReport>(&call_->reply());
  event_ = {{"node", json::LiveNodeJson(facts_->self, report)},
            {"blocks", Json::array()},
            {"trace", Json::array()},
            {"log", Json::array()}};
  event_["node"]["start"] = StartJson(facts_->start);
  // A node that is paused answers only questions about itself.
  if (report == nullptr || report->replica.role == "paused") {
    return Tell();
  }
  const Slot decided = report->replica.decided;
  if (decided == told_decided_) {
    return AskTrace();
  }
  const Slot first = std::max({told_decided_ < decided ? told_decided_ + 1 : 0,
                               decided - std::min(decided, kMostBlocks - 1), report->replica.base});
  Ask(api::ChainCall{first, decided}, &Feed::TakeBlocks);
}

void Feed::TakeBlocks() {
  if (const auto* part = std::get_if<api::ChainPart>(&call_->reply())) {
    for (const BlockPtr& block : part->blocks) {
      event_["blocks"].push_back(json::BlockSummary(*block));
      told_decided_ = block->slot();
    }
  }
  AskTrace();
}

void Feed::AskTrace() {
  Ask(api::TraceCall{.kinds = api::kTraceAll, .life = trace_life_, .after = trace_last_},
      &Feed::TakeTrace);
}

void Feed::TakeTrace() {
  if (const auto* part = std::get_if<api::TracePart>(&call_->reply())) {
    trace_life_ = part->life;
    trace_last_ = part->last;
    for (const api::TraceEvent& event : part->events) {
      // What came from another node is told by that node.
      if (event.from == 0 || event.verb == api::TraceVerb::kDecided) {
        event_["trace"].push_back(EventJson(event));
      }
    }
  }
  Tell();
}

void Feed::Tell() {
  for (const LogLine& line : facts_->log(log_last_)) {
    event_["log"].push_back(LogJson(line));
    log_last_ = line.number;
  }
  std::string event = "data: " + text::Dump(event_) + "\n\n";
  const Micros now = net::http::Loop::now();
  if (event != last_event_ || now - last_time_ >= kAtLeastEvery) {
    for (const ExchangePtr& viewer : viewers_) {
      if (viewer->HasRoom()) {
        viewer->Write(event);
      } else {
        viewer->Abort();
      }
    }
    last_event_ = std::move(event);
    last_time_ = now;
  }
  std::erase_if(viewers_, [](const ExchangePtr& one) { return !one->open(); });
  runs_ = !viewers_.empty();
  if (runs_) {
    timer_ = loop_->After(kEvery, [this] { Ask(api::StatusCall{}, &Feed::TakeStatus); });
  }
}

}  // namespace cairn::door
