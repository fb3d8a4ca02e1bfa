#pragma once
// Polls the node's trace for the feed, and keeps its newest events as JSON (docs/reference/http.md).
// It has a task of its own, because a node that is about to crash answers no other call.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>

#include "api/ops/call.h"
#include "base/text/json.h"
#include "node/door/task.h"

namespace cairn::door {

/// Returns the event as the page reads it.
[[nodiscard]] text::Json TraceEventJson(const api::TraceEvent& event);

/// For the thread of the runner's loop.
class TraceTail {
 public:
  /// The runner must outlive this object. `on_crash` must send the new events at once, and
  /// `on_burst` may do so.
  TraceTail(Runner* runner, std::function<void()> on_crash, std::function<void()> on_burst);

  /// Starts or stops the polling.
  void Follow(bool follows);
  /// Asks for an event with the node's whole state, from which a new viewer can replay the later events.
  void RequestState() { wants_state_ = true; }
  /// Returns the events since the last call. A "gap" event replaces those beyond a limit.
  [[nodiscard]] text::Json TakeNew();
  /// Returns the last events that TakeNew has returned.
  [[nodiscard]] text::Json Earlier() const { return earlier_; }

 private:
  void Poll();
  void TakePart(bool has_skipped);
  void Add(text::Json event);

  net::http::Loop* const loop_;
  const std::function<void()> on_crash_;
  const std::function<void()> on_burst_;
  std::size_t burst_events_ = 0;  // The events since the last poll that found none.
  std::deque<text::Json> earlier_;
  std::deque<text::Json> new_;
  std::uint64_t added_ = 0;
  std::uint64_t life_ = 0;
  std::uint64_t last_ = 0;
  bool wants_state_ = false;
  bool follows_ = false;
  std::optional<ops::Call> call_;
  Task task_;
  net::http::Loop::Timer timer_;
};

}  // namespace cairn::door
