#include "node/door/http/trace_tail.h"

#include <string>
#include <utility>
#include <variant>

namespace cairn::door {
namespace {

constexpr Micros kTracePollInterval = 100'000;
constexpr Micros kWholeTrace = ~Micros{0};
constexpr std::size_t kEarlierEvents = 100;
/// About 40 KB of JSON, so that a single feed event does not disconnect a viewer.
constexpr std::size_t kTraceTailEvents = 250;
/// A burst of this many events, about 500 writes, arrives complete. Sustained load causes gaps.
constexpr std::size_t kBurstEvents = 4000;

}  // namespace

text::Json TraceEventJson(const api::TraceEvent& event) {
  const std::string name(api::RowOf(event.verb).name);
  const bool is_arrival = event.from != 0 && event.verb != api::TraceVerb::kDecided;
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
  add(event.verb == api::TraceVerb::kSynced ? "decided" : "first", event.first != 0, event.first);
  add("slot", event.slot != 0, event.slot);
  add("count", event.count != 0, event.count);
  add("cut", event.cut, true);
  add("refusal", event.refusal != api::Refusal::kNone, std::string(api::Describe(event.refusal)));
  for (NodeId node = 1; node <= kMaxNodes; ++node) {
    if ((event.by >> node & 1U) != 0) {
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
      task_(runner, ThisProgram()) {}

void TraceTail::Follow(bool follows) {
  if (!follows) {
    timer_.Cancel();
    task_.Stop();
  } else if (!follows_) {
    Poll();
  }
  follows_ = follows;
}

text::Json TraceTail::TakeNew() {
  earlier_.insert(earlier_.end(), new_.begin(), new_.end());
  while (earlier_.size() > kEarlierEvents) {
    earlier_.pop_front();
  }
  return std::exchange(new_, {});
}

void TraceTail::Poll() {
  // A call without a position skips to the present, so that a busy node's feed does not lag.
  const bool skips = life_ != 0 && new_.size() >= kTraceTailEvents;
  call_.emplace(api::TraceCall{.kinds = api::kTraceAll | api::kTraceReplay,
                               .life = skips ? 0 : life_,
                               .after = last_,
                               .within = skips ? 0 : kWholeTrace,
                               .wants_state = std::exchange(wants_state_, false)},
                ops::Terms{.patience = 2 * kSecond});
  task_.Run(&*call_, [this, skips](Task::Event /*event*/) { TakePart(skips); });
}

void TraceTail::TakePart(bool has_skipped) {
  const auto* const part = std::get_if<api::TracePart>(&call_->reply());
  if (part != nullptr) {
    if (has_skipped || part->gap) {
      Add({{"verb", "gap"},
           {"time", part->events.empty() ? part->time : part->events.front().time},
           {"text", "events may be missing"}});
    }
    life_ = part->life;
    last_ = part->last;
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
    if (new_.size() >= kTraceTailEvents && burst_events_ <= kBurstEvents) {
      on_burst_();
    }
  }
  const bool has_more = part != nullptr && part->events.size() == api::kMostTraceEvents &&
                        new_.size() < kTraceTailEvents;
  timer_ = loop_->After(has_more ? 0 : kTracePollInterval, [this] { Poll(); });
}

void TraceTail::Add(text::Json event) {
  event["number"] = ++added_;
  new_.push_back(std::move(event));
}

}  // namespace cairn::door
