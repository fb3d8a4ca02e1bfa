#include "node/door/http/feed.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "api/json/block_json.h"
#include "api/json/status_json.h"

namespace cairn::door {
namespace {

using net::http::ExchangePtr;
using text::Json;

constexpr Micros kEvery = 250'000;
// An unchanged event is repeated this often, so that viewers know that the node is alive.
constexpr Micros kAtLeastEvery = kSecond;
constexpr Micros kPatience = 2 * kSecond;
// The page shows no more blocks in a row than this.
constexpr Slot kMostBlocks = 8;

}  // namespace

Feed::Feed(const HttpFacts* facts, Runner* runner)
    : facts_(facts),
      loop_(&runner->bridge().loop()),
      event_{{"node", json::LiveNodeJson(facts->self, nullptr)},
             {"blocks", Json::array()},
             {"trace", Json::array()},
             {"log", Json::array()},
             {"undecided", Json::array()}},
      trace_(
          runner,
          [this] {
            Send();
            SendAway();  // A browser discards the unread events of a stream that breaks.
          },
          [this] {
            if (std::ranges::all_of(viewers_, &net::http::Exchange::HasRoom)) {
              Send();
            }
          }),
      task_(runner, ThisProgram()) {}

bool Feed::Add(const ExchangePtr& viewer) {
  std::erase_if(viewers_, [](const ExchangePtr& one) { return !one->open(); });
  // A viewer's connection is never idle, so it can't be evicted in favor of a health check.
  if (viewers_.size() >= std::min(kMostViewers, facts_->most_connections / 2)) {
    return false;
  }
  // Without the second header, nginx holds events back.
  viewer->Begin(WithCors(viewer->request(), {.type = "text/event-stream",
                                             .headers = {{"Cache-Control", "no-store"},
                                                         {"X-Accel-Buffering", "no"}}}));
  viewers_.push_back(viewer);
  last_event_.clear();  // The new viewer needs the event even if it is unchanged.
  has_new_viewer_ = true;
  trace_.RequestState();
  if (!std::exchange(runs_, true)) {
    trace_.Follow(true);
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
  event_["node"] = json::LiveNodeJson(facts_->self, report);
  event_["node"]["start"] = StartJson(facts_->start);
  // A paused node answers only calls about itself.
  if (report == nullptr || report->replica.role == api::NodeRole::kPaused) {
    return Tell();
  }
  const Slot tip = report->replica.tip;
  undecided_ = {std::max(report->replica.decided, tip - std::min(tip, kMostBlocks)) + 1, tip};
  // Whether a block has changed anything is known only once it is applied.
  const Slot decided = std::min(report->replica.decided, report->replica.applied);
  if (decided == told_decided_) {
    return AskUndecided();
  }
  const Slot first = std::max({told_decided_ < decided ? told_decided_ + 1 : 0,
                               decided - std::min(decided, kMostBlocks - 1), report->replica.base});
  Ask(api::ChainCall{.first = first, .last = decided, .with_unchanged = true}, &Feed::TakeBlocks);
}

void Feed::TakeBlocks() {
  if (const auto* part = std::get_if<api::ChainPart>(&call_->reply())) {
    for (const BlockPtr& block : part->blocks) {
      event_["blocks"].push_back(json::MarkUnchanged(json::BlockSummary(*block), part->unchanged));
      told_decided_ = block->slot();
    }
  }
  AskUndecided();
}

void Feed::AskUndecided() {
  const Json& known = event_["undecided"];
  if (!known.empty() && known.front()["slot"] == undecided_.first &&
      known.back()["hash"] == event_["node"]["tip_hash"]) {
    return Tell();
  }
  event_["undecided"] = Json::array();
  if (undecided_.first > undecided_.last) {
    return Tell();
  }
  Ask(undecided_, &Feed::TakeUndecided);
}

void Feed::TakeUndecided() {
  if (const auto* part = std::get_if<api::ChainPart>(&call_->reply())) {
    for (const BlockPtr& block : part->blocks) {
      event_["undecided"].push_back(json::BlockSummary(*block));
    }
  }
  Tell();
}

void Feed::Send() {
  if (std::exchange(has_new_viewer_, false)) {
    event_["earlier"] = trace_.Earlier();
  }
  event_["trace"] = trace_.TakeNew();
  event_["log"] = Json::array();
  for (const LogLine& line : facts_->log(log_last_)) {
    event_["log"].push_back(LogJson(line));
    log_last_ = line.number;
  }
  std::string event = "data: " + text::Dump(event_) + "\n\n";
  event_["blocks"] = Json::array();
  event_.erase("earlier");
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
}

void Feed::Tell() {
  Send();
  std::erase_if(viewers_, [](const ExchangePtr& one) { return !one->open(); });
  runs_ = !viewers_.empty();
  if (runs_) {
    timer_ = loop_->After(kEvery, [this] { Ask(api::StatusCall{}, &Feed::TakeStatus); });
  } else {
    trace_.Follow(false);
  }
}

}  // namespace cairn::door
