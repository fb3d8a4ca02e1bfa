#include "node/ports/etcd/watch_feed.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "api/ops/op.h"
#include "api/readiness.h"
#include "base/common/range_tree.h"
#include "base/system/clock.h"

namespace cairn::ports::etcd {
namespace {

using net::http::Loop;

constexpr Micros kFeedTickInterval = kSecond / 2;
// A batch is served for at most this long before the loop serves the sockets again.
constexpr Micros kFanOutSlice = 5'000;
constexpr Micros kRestFactor = 3;
// A shorter rest would cost more than it saves.
constexpr Micros kMinRest = 500;
constexpr Micros kMaxRest = 100'000;
// The feed lags if its batches have ended before the store's revision for this long.
constexpr Micros kMaxFeedLag = 250'000;

}  // namespace

/// The subscribed ranges. The node's thread reads them while the port's thread changes them.
class WatchFeed::Selector final : public api::ChangeSelector {
 public:
  /// Returns a revision after which the node selects all changes of the watch.
  Revision Add(const Subscriber& watch) {
    const std::lock_guard lock(mutex_);
    ranges_.Insert(watch.from, watch.to, watch.subscription);
    if (watch.wants_previous) {
      with_previous_.Insert(watch.from, watch.to, watch.subscription);
    }
    return last_read_;
  }
  void Remove(const Subscriber& watch) {
    const std::lock_guard lock(mutex_);
    ranges_.Erase(watch.from, watch.subscription);
    with_previous_.Erase(watch.from, watch.subscription);
  }
  [[nodiscard]] Revision last_read() const {
    const std::lock_guard lock(mutex_);
    return last_read_;
  }
  /// Takes no lock, so only the port's thread may call it.
  [[nodiscard]] const RangeTree<std::uint64_t>& ranges() const { return ranges_; }

  void BeginRead(Revision revision) override {
    const std::lock_guard lock(mutex_);
    last_read_ = revision;
  }
  [[nodiscard]] bool WantsChange(std::string_view key) const override {
    const std::lock_guard lock(mutex_);
    return ranges_.Contains(key);
  }
  [[nodiscard]] bool WantsPrevious(std::string_view key) const override {
    const std::lock_guard lock(mutex_);
    return with_previous_.Contains(key);
  }
  [[nodiscard]] std::size_t CountWatches() const override {
    const std::lock_guard lock(mutex_);
    return ranges_.size();
  }

 private:
  mutable std::mutex mutex_;
  RangeTree<std::uint64_t> ranges_;
  RangeTree<std::uint64_t> with_previous_;
  Revision last_read_ = 0;
};

WatchFeed::WatchFeed(Bridge* bridge) : bridge_(bridge), selector_(std::make_shared<Selector>()) {}

void WatchFeed::RemoveListener(Listener* listener) {
  listeners_.erase(listener);
  awaiting_progress_.erase(listener);
}

bool WatchFeed::Join(Subscriber* watch) {
  if (watch->subscription == 0) {
    watch->subscription = ++last_subscription_;
    watches_.emplace(watch->subscription, watch);
    const Revision selected_after = selector_->Add(*watch);
    // A watch that starts in the past reads first, because that past may be compacted.
    const Revision present = bridge_->facts().revision;
    watch->fed_after = std::max(selected_after, present);
    const bool is_first_with_previous = watch->wants_previous && num_wanting_previous_++ == 0;
    if (!std::exchange(is_running_, true)) {
      revision_ = present;
      change_offset_ = 0;
      Poll();
    } else if (is_first_with_previous && ticket_) {
      Poll();
    }
  }
  watch->is_fed = watch->revision >= watch->fed_after && IsAllowed(*watch);
  return watch->is_fed;
}

bool WatchFeed::IsAllowed(const Subscriber& watch) const {
  return bridge_->IsAllowed(watch.caller, api::RangeCall{.from = watch.from, .to = watch.to});
}

void WatchFeed::Unsubscribe(Subscriber* watch) {
  if (watch->subscription == 0) {
    return;
  }
  StopFeeding(watch);
  selector_->Remove(*watch);
  watches_.erase(std::exchange(watch->subscription, 0));
  num_wanting_previous_ -= watch->wants_previous ? 1 : 0;
  if (watches_.empty() && ticket_) {
    Poll();
  }
}

void WatchFeed::RequestProgress(Listener* listener) {
  awaiting_progress_.insert(listener);
  if (ticket_ && !std::exchange(call_reports_progress_, true)) {
    bridge_->Interrupt(*ticket_);
  }
}

void WatchFeed::Poll() {
  if (const auto ticket = std::exchange(ticket_, std::nullopt)) {
    bridge_->Withdraw(*ticket);
  }
  is_running_ = !watches_.empty();
  if (!is_running_) {
    return timer_.Cancel();
  }
  call_reports_progress_ = !awaiting_progress_.empty();
  const api::RangeCall call{.stale = true,
                            .view = api::View::kChanges,
                            .revision = revision_,
                            .change_offset = change_offset_,
                            .wait_ms = kFeedTickInterval / 1000,
                            .is_continuation = true,
                            .with_previous = num_wanting_previous_ > 0,
                            .selector = selector_,
                            .reports_progress = call_reports_progress_};
  ticket_ = bridge_->Send(InternalCaller(), this, call, /*has_reservation=*/true, this);
  CheckNode(Loop::now());
}

void WatchFeed::CheckNode(Micros sent_at) {
  timer_ = bridge_->loop().After(kSecond, [this, sent_at] {
    CheckNode(sent_at);
    if (bridge_->TimeSinceLastTurn() >= api::kLoopStallTimeout ||
        Loop::now() >= sent_at + ops::Timeouts().timeout) {
      EvictAll();
      Poll();  // Watches that join again get a new call, with its own timeout.
    }
  });
}

void WatchFeed::Receive(api::ReplyBody&& reply, std::size_t bytes) {
  ticket_.reset();
  timer_.Cancel();
  if (auto* const part = std::get_if<api::RangePart>(&reply)) {
    batch_.emplace(std::move(*part));
    batch_bytes_ = bytes;
    batch_cpu_time_ = 0;
    if (batch_->revision() >= selector_->last_read()) {
      behind_since_.reset();
    } else if (!behind_since_) {
      behind_since_ = Loop::now();
    }
    return bridge_->loop().Defer([this] { FanOut(); });
  }
  bridge_->Release(bytes);
  bridge_->loop().Defer([this] {
    EvictAll();
    revision_ = std::max(revision_, bridge_->facts().revision);
    change_offset_ = 0;
    for (const auto& [subscription, watch] : watches_) {
      watch->fed_after = std::max(watch->fed_after, revision_);
    }
    Rest(ops::kRetryDelay);
  });
}

void WatchFeed::FanOut() {
  const Micros began = system::ThreadCpuTime();
  if (const access::CallerTablePtr callers = bridge_->callers();
      std::exchange(callers_, callers) != callers) {
    for (const auto& [subscription, watch] : std::unordered_map(watches_)) {
      if (watches_.contains(subscription) && watch->is_fed && !IsAllowed(*watch)) {
        Evict(watch);
      }
    }
  }
  if (!unserved_) {
    unserved_ = selector_->ranges().ContainingAny(batch_->keys());
    std::ranges::reverse(*unserved_);
  }
  for (const Micros until = Loop::now() + kFanOutSlice;
       !unserved_->empty() && Loop::now() < until;) {
    const auto found = watches_.find(unserved_->back());
    unserved_->pop_back();
    if (found != watches_.end()) {
      Serve(found->second);
    }
  }
  // This job follows the writes to the sockets, which take most of the time.
  bridge_->loop().Defer([this, began] {
    batch_cpu_time_ += system::ThreadCpuTime() - began;
    unserved_->empty() ? EndBatch() : bridge_->loop().Post([this] { FanOut(); });
  });
}

void WatchFeed::Serve(Subscriber* watch) {
  const std::span<const std::size_t> changes =
      batch_->Find(watch->from, watch->to, watch->revision);
  if (changes.empty()) {
    return;
  }
  watch->fed_after = std::max(watch->fed_after, batch_->last_change());
  if (behind_since_ && Loop::now() >= *behind_since_ + kMaxFeedLag) {
    if (watch->is_fed) {
      Evict(watch);
    }
    return Unsubscribe(watch);
  }
  if (!watch->is_fed) {
    return;
  }
  // A crash test logs each watch's events from the watch's own calls.
  if (batch_->is_partial() || (watch->wants_previous && batch_->LacksPrevious(changes)) ||
      bridge_->facts().is_intercepted) {
    return Evict(watch);
  }
  watch->listener->OnChanges(watch, &*batch_, changes);
}

void WatchFeed::EndBatch() {
  revision_ = batch_->revision();
  change_offset_ = batch_->change_offset();
  batch_.reset();
  unserved_.reset();
  bridge_->Release(batch_bytes_);
  const auto notify = [this](const std::set<Listener*>& listeners, void (Listener::*callback)()) {
    for (Listener* const listener : listeners) {
      if (listeners_.contains(listener)) {
        (listener->*callback)();
      }
    }
  };
  notify(std::exchange(awaiting_progress_, {}), &Listener::OnProgress);
  if (Loop::now() >= next_tick_) {
    next_tick_ = Loop::now() + kFeedTickInterval;
    notify(std::set(listeners_), &Listener::OnTick);
  }
  Rest(std::min(kRestFactor * batch_cpu_time_, kMaxRest));
}

void WatchFeed::Rest(Micros duration) {
  if (duration < kMinRest) {
    return Poll();
  }
  timer_ = bridge_->loop().After(duration, [this] { Poll(); });
}

void WatchFeed::StopFeeding(Subscriber* watch) const {
  if (std::exchange(watch->is_fed, false)) {
    watch->revision = std::max(watch->revision, revision_);
  }
}

void WatchFeed::Evict(Subscriber* watch) {
  StopFeeding(watch);
  watch->listener->OnEvicted(watch);
}

void WatchFeed::EvictAll() {
  for (const auto& [subscription, watch] : std::unordered_map(watches_)) {
    if (watches_.contains(subscription) && watch->is_fed) {
      Evict(watch);
    }
  }
}

}  // namespace cairn::ports::etcd
