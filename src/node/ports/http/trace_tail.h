#pragma once
// TraceTail polls the node's trace for the EventFeed, and keeps the newest events as JSON
// (docs/internals/page.md). It has its own task, because a node that is about to crash answers only
// trace calls.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>

#include "api/ops/call.h"
#include "base/text/json.h"
#include "node/ports/task.h"

namespace cairn::ports {

/// Returns the event in the format that the web page reads.
[[nodiscard]] text::Json TraceEventJson(const api::TraceEvent& event);

/// Use it only on the thread of the runner's loop.
class TraceTail {
 public:
  /// `runner` must outlive this object. `on_crash` must send the new events at once; `on_burst`
  /// may.
  TraceTail(Runner* runner, std::function<void()> on_crash, std::function<void()> on_burst);

  void SetPolling(bool enabled);
  /// Requests an event with the node's whole state, from which a new viewer replays later events.
  void RequestState() { wants_state_ = true; }
  /// Returns the events since the last call. A "gap" event replaces any that were skipped.
  [[nodiscard]] text::Json TakeNewEvents();
  /// Returns the last events that TakeNewEvents has returned.
  [[nodiscard]] text::Json RecentEvents() const { return recent_events_; }
  /// Removes the values from the requests among those events, and among the new ones `with_new`.
  void EraseValues(bool with_new);

 private:
  void Poll();
  void OnReply(bool has_skipped);
  void Add(text::Json event);

  net::http::Loop* const loop_;
  const std::function<void()> on_crash_;
  const std::function<void()> on_burst_;
  std::size_t burst_events_ = 0;  // The events since the last poll that found none.
  std::deque<text::Json> recent_events_;
  std::deque<text::Json> new_events_;
  std::uint64_t num_added_ = 0;
  std::uint64_t run_id_ = 0;
  std::uint64_t last_event_ = 0;
  bool wants_state_ = false;
  bool is_polling_ = false;
  std::optional<ops::Call> call_;
  Task task_;
  net::http::Loop::Timer timer_;
};

}  // namespace cairn::ports
