#pragma once
// EventFeed streams the node's state to the viewers of the web page, as server-sent events. It
// builds one event every 250 ms for all viewers, so the node's load does not depend on their
// number. Without viewers it makes no calls. Each event is a line of JSON (docs/reference/http.md).
//
// The feed never waits for a viewer: a slow one loses its stream, and its browser reconnects.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "api/ops/call.h"
#include "base/text/json.h"
#include "net/http/exchange.h"
#include "node/door/http/node_facts.h"
#include "node/door/http/trace_tail.h"
#include "node/door/task.h"

namespace cairn::door {

/// Use it only on the thread of the runner's loop.
class Feed {
 public:
  static constexpr std::size_t kMostViewers = 256;

  /// Both arguments must outlive the feed.
  Feed(const HttpFacts* facts, Runner* runner);

  /// Starts streaming to `viewer`, which must be allowed to read everything. Returns false if there
  /// are too many viewers.
  [[nodiscard]] bool Add(const net::http::ExchangePtr& viewer);
  void SendAway();

 private:
  // The steps that build an event, in order.
  void Ask(api::CallBody call, void (Feed::*take)());
  void TakeStatus();
  void TakeBlocks();
  void AskUndecided();
  void TakeUndecided();
  void Tell();
  /// Sends the event as built so far.
  void Send();

  const HttpFacts* facts_;
  net::http::Loop* loop_;
  std::vector<net::http::ExchangePtr> viewers_;
  // What the viewers have been sent.
  Slot told_decided_ = 0;
  bool has_new_viewer_ = false;
  std::uint64_t log_last_ = 0;
  std::string last_event_;
  Micros last_time_ = 0;

  bool runs_ = false;
  text::Json event_;
  api::ChainCall undecided_;
  TraceTail trace_;
  std::optional<ops::Call> call_;
  Task task_;
  net::http::Loop::Timer timer_;
};

}  // namespace cairn::door
