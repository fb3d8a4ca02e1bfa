#include "node/ports/http/trace_tail.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

namespace cairn::ports {
namespace {

constexpr Micros kTracePollInterval = 100'000;
constexpr Micros kWholeTrace = ~Micros{0};
constexpr std::size_t kMaxRecentEvents = 100;
/// About 40 KB of JSON, so that a single feed event does not disconnect a viewer.
constexpr std::size_t kMaxNewEvents = 250;
/// A burst of this many events, about 500 writes, arrives complete. Sustained load causes gaps.
constexpr std::size_t kMaxBurstEvents = 4000;

}  // namespace

text::Json TraceEventJson(const api::TraceEvent& event) {
  const std::string name(api::GetTraceTypeInfo(event.type).name);
  const bool is_arrival = event.from != 0 && event.type != api::TraceEventType::kDecided;
  text::Json json{{"verb", is_arrival ? "received" : name}, {"time", event.time}};
  const auto add = [&json](const char* field, bool is_set, const auto& value) {
    if (is_set) {
      json[field] = value;
    }
  };
  add("message", is_arrival, name);
  add("to", event.to != 0, event.to);
  add("from", event.from != 0, event.from);
  add("ballot", !event.ballot.IsNone(), event.ballot.ToString());
  add("accepted", !event.accepted.IsNone(), event.accepted.ToString());
  add(event.type == api::TraceEventType::kSynced ? "decided" : "first", event.first != 0,
      event.first);
  add("slot", event.slot != 0, event.slot);
  add("count", event.count != 0, event.count);
  add("cut", event.link_cut, true);
  add("refusal", event.refusal != api::Refusal::kNone, std::string(api::Describe(event.refusal)));
  for (NodeId node = 1; node <= kMaxNodes; ++node) {
    if ((event.accepted_by >> node & 1U) != 0) {
      json["by"].push_back(node);
    }
  }
  if (const text::Json detail = text::Json::parse(event.detail, nullptr, false);
      detail.is_object()) {
    json.update(detail);
  }
  json["text"] = api::Describe(event);
  return json;
}

TraceTail::TraceTail(Runner* runner, std::function<void()> on_crash, std::function<void()> on_burst)
    : loop_(&runner->bridge().loop()),
      on_crash_(std::move(on_crash)),
      on_burst_(std::move(on_burst)),
      task_(runner, InternalCaller()) {}

void TraceTail::SetPolling(bool enabled) {
  if (!enabled) {
    timer_.Cancel();
    task_.Stop();
  } else if (!is_polling_) {
    Poll();
  }
  is_polling_ = enabled;
}

text::Json TraceTail::TakeNewEvents() {
  recent_events_.insert(recent_events_.end(), new_events_.begin(), new_events_.end());
  while (recent_events_.size() > kMaxRecentEvents) {
    recent_events_.pop_front();
  }
  return std::exchange(new_events_, {});
}

void TraceTail::EraseValues(bool with_new) {
  const auto erase = [](text::Json& event) {
    if (event.contains("request")) {
      event["request"].erase("value");
    }
  };
  std::ranges::for_each(recent_events_, erase);
  if (with_new) {
    std::ranges::for_each(new_events_, erase);
  }
}

void TraceTail::Poll() {
  // A call without a position skips to the present, so that a busy node's feed does not lag.
  const bool skips = run_id_ != 0 && new_events_.size() >= kMaxNewEvents;
  call_.emplace(api::TraceCall{.kinds = api::kTraceAll | api::kTraceReplay,
                               .life = skips ? 0 : run_id_,
                               .after = last_event_,
                               .within = skips ? 0 : kWholeTrace,
                               .wants_state = std::exchange(wants_state_, false)},
                ops::Timeouts{.timeout = 2 * kSecond});
  task_.Run(&*call_, [this, skips](Task::Event /*event*/) { OnReply(skips); });
}

void TraceTail::OnReply(bool has_skipped) {
  const auto* const part = std::get_if<api::TracePart>(&call_->reply());
  if (part != nullptr) {
    if (has_skipped || part->gap) {
      Add({{"verb", "gap"},
           {"time", part->events.empty() ? part->time : part->events.front().time},
           {"text", "events may be missing"}});
    }
    run_id_ = part->life;
    last_event_ = part->last;
    for (const api::TraceEvent& event : part->events) {
      Add(TraceEventJson(event));
    }
    if (!part->crash.empty()) {
      Add({{"verb", "crash"},
           {"time", part->crash_time},
           {"when", part->crash},
           {"text", "crash: " + part->crash}});
      return on_crash_();
    }
    burst_events_ = part->events.empty() && !has_skipped ? 0 : burst_events_ + part->events.size();
    if (new_events_.size() >= kMaxNewEvents && burst_events_ <= kMaxBurstEvents) {
      on_burst_();
    }
  }
  const bool has_more = part != nullptr && part->events.size() == api::kMostTraceEvents &&
                        new_events_.size() < kMaxNewEvents;
  timer_ = loop_->After(has_more ? 0 : kTracePollInterval, [this] { Poll(); });
}

void TraceTail::Add(text::Json event) {
  event["number"] = ++num_added_;
  new_events_.push_back(std::move(event));
}

}  // namespace cairn::ports
