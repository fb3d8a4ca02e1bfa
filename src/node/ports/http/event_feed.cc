#include "node/ports/http/event_feed.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "api/json/block_json.h"
#include "api/json/status_json.h"

namespace cairn::ports {
namespace {

using net::http::ExchangePtr;
using text::Json;

constexpr Micros kFeedInterval = 250'000;
// An unchanged event is repeated this often, so that viewers know that the node is alive.
constexpr Micros kFeedHeartbeatInterval = kSecond;
constexpr Micros kFeedCallTimeout = 2 * kSecond;
// The page shows no more blocks in a row than this.
constexpr Slot kMaxBlocksPerEvent = 8;

}  // namespace

EventFeed::EventFeed(const HttpConfig* config, Runner* runner)
    : config_(config),
      loop_(&runner->bridge().loop()),
      event_{{"node", json::LiveNodeJson(config->self, nullptr)},
             {"blocks", Json::array()},
             {"trace", Json::array()},
             {"log", Json::array()},
             {"undecided", Json::array()}},
      trace_(
          runner,
          [this] {
            Broadcast();
            DisconnectAll();  // A browser discards the unread events of a stream that breaks.
          },
          [this] {
            if (std::ranges::all_of(viewers_, &net::http::Exchange::IsWritable)) {
              Broadcast();
            }
          }),
      task_(runner, InternalCaller()) {}

bool EventFeed::Subscribe(const ExchangePtr& viewer) {
  std::erase_if(viewers_, [](const ExchangePtr& subscriber) { return !subscriber->open(); });
  // A viewer's connection is never idle, so it can't be evicted in favor of a health check.
  if (viewers_.size() >= std::min(kMaxViewers, config_->max_connections / 2)) {
    return false;
  }
  viewer->Begin(WithCors(viewer->request(), {.type = "text/event-stream",
                                             .headers = {{"Cache-Control", "no-store"}}}));
  viewers_.push_back(viewer);
  last_event_.clear();  // The new viewer needs the event even if it is unchanged.
  has_new_viewer_ = true;
  is_base_current_ = false;
  trace_.RequestState();
  if (!std::exchange(is_running_, true)) {
    trace_.SetPolling(true);
    CallNode(api::StatusCall{}, &EventFeed::OnStatus);
  }
  return true;
}

void EventFeed::DisconnectAll() {
  for (const ExchangePtr& viewer : std::exchange(viewers_, {})) {
    viewer->End({});
  }
}

void EventFeed::CallNode(api::CallBody call, void (EventFeed::*on_reply)()) {
  call_.emplace(std::move(call), ops::Timeouts{.timeout = kFeedCallTimeout});
  task_.Run(&*call_, [this, on_reply](Task::Event /*event*/) { (this->*on_reply)(); });
}

void EventFeed::OnStatus() {
  const auto* report = std::get_if<api::StatusReport>(&call_->reply());
  event_["node"] = json::LiveNodeJson(config_->self, report);
  event_["node"]["start"] = StartJson(config_->start);
  is_base_current_ = report != nullptr;
  if (report != nullptr && std::exchange(base_, report->replica.base) != report->replica.base) {
    trace_.EraseValues(/*with_new=*/true);
  }
  // A paused node answers only calls about itself.
  if (report == nullptr || report->replica.role == api::NodeRole::kPaused) {
    return FinishRound();
  }
  const Slot tip = report->replica.tip;
  undecided_ = {std::max(report->replica.decided, tip - std::min(tip, kMaxBlocksPerEvent)) + 1,
                tip};
  // Whether a block has changed anything is known only once it is applied.
  const Slot decided = std::min(report->replica.decided, report->replica.applied);
  if (decided == last_sent_slot_) {
    return FetchUndecided();
  }
  const Slot first =
      std::max({last_sent_slot_ < decided ? last_sent_slot_ + 1 : 0,
                decided - std::min(decided, kMaxBlocksPerEvent - 1), report->replica.base});
  CallNode(api::ChainCall{.first = first, .last = decided, .with_unchanged = true},
           &EventFeed::OnDecidedBlocks);
}

void EventFeed::OnDecidedBlocks() {
  if (const auto* part = std::get_if<api::ChainPart>(&call_->reply())) {
    for (const BlockPtr& block : part->blocks) {
      event_["blocks"].push_back(json::MarkUnchanged(json::BlockSummary(*block), part->unchanged));
      last_sent_slot_ = block->slot();
    }
  }
  FetchUndecided();
}

void EventFeed::FetchUndecided() {
  const Json& known = event_["undecided"];
  if (!known.empty() && known.front()["slot"] == undecided_.first &&
      known.back()["hash"] == event_["node"]["tip_hash"]) {
    return FinishRound();
  }
  event_["undecided"] = Json::array();
  if (undecided_.first > undecided_.last) {
    return FinishRound();
  }
  CallNode(undecided_, &EventFeed::OnUndecidedBlocks);
}

void EventFeed::OnUndecidedBlocks() {
  if (const auto* part = std::get_if<api::ChainPart>(&call_->reply())) {
    for (const BlockPtr& block : part->blocks) {
      event_["undecided"].push_back(json::BlockSummary(*block));
    }
  }
  FinishRound();
}

void EventFeed::Broadcast() {
  if (std::exchange(has_new_viewer_, false)) {
    if (!is_base_current_) {
      trace_.EraseValues(/*with_new=*/false);  // They may have been pruned meanwhile.
    }
    event_["earlier"] = trace_.RecentEvents();
  }
  event_["trace"] = trace_.TakeNewEvents();
  event_["log"] = Json::array();
  for (const LogLine& line : config_->read_log(last_log_line_)) {
    event_["log"].push_back(LogJson(line));
    last_log_line_ = line.number;
  }
  std::string event = "data: " + text::Dump(event_) + "\n\n";
  event_["blocks"] = Json::array();
  event_.erase("earlier");
  const Micros now = net::http::Loop::now();
  if (event != last_event_ || now - last_sent_at_ >= kFeedHeartbeatInterval) {
    for (const ExchangePtr& viewer : viewers_) {
      if (viewer->IsWritable()) {
        viewer->Write(event);
      } else {
        viewer->Abort();
      }
    }
    last_event_ = std::move(event);
    last_sent_at_ = now;
  }
}

void EventFeed::FinishRound() {
  Broadcast();
  std::erase_if(viewers_, [](const ExchangePtr& subscriber) { return !subscriber->open(); });
  is_running_ = !viewers_.empty();
  if (is_running_) {
    timer_ =
        loop_->After(kFeedInterval, [this] { CallNode(api::StatusCall{}, &EventFeed::OnStatus); });
  } else {
    trace_.SetPolling(false);
    event_["undecided"] =
        Json::array();  // These blocks may be pruned before the next viewer comes.
  }
}

}  // namespace cairn::ports
