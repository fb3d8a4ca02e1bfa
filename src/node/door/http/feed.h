#pragma once
// What the viewers of the page are told: one event every quarter of a second, the same for all of
// them, so that a thousand cost the node's loop what one costs. Without viewers nothing is asked.
//
// An event is one line of JSON; docs/reference/http.md lists its fields.
//
// Events are server-sent events, as the HTML standard has them. The feed waits for no viewer: one that does
// not read in time loses its stream, and its browser connects again.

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

/// For the thread of the runner's loop.
class Feed {
 public:
  static constexpr std::size_t kMostViewers = 256;

  /// Both must outlive the feed.
  Feed(const HttpFacts* facts, Runner* runner);

  /// Begins the reply. The viewer must have the right to read everything. False: there are too many.
  [[nodiscard]] bool Add(const net::http::ExchangePtr& viewer);
  /// Ends the streams of all viewers.
  void SendAway();

 private:
  // The steps that make an event, in their order.
  void Ask(api::CallBody call, void (Feed::*take)());
  void TakeStatus();
  void TakeBlocks();
  void AskUndecided();
  void TakeUndecided();
  void Tell();
  /// Sends the event as far as it is made.
  void Send();

  const HttpFacts* facts_;
  net::http::Loop* loop_;
  std::vector<net::http::ExchangePtr> viewers_;
  // What the viewers have been told.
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
