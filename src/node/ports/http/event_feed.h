#pragma once
// EventFeed streams the node's state to the viewers of the web page, as server-sent events. It
// builds one event every 250 ms for all viewers, so the node's load does not depend on their
// number. Without viewers it makes no calls. Each event is a line of JSON (docs/internals/page.md).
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
#include "node/ports/http/http_config.h"
#include "node/ports/http/trace_tail.h"
#include "node/ports/task.h"

namespace cairn::ports {

/// Use it only on the thread of the runner's loop.
class EventFeed {
 public:
  static constexpr std::size_t kMaxViewers = 256;

  /// Both arguments must outlive the feed.
  EventFeed(const HttpConfig* config, Runner* runner);

  /// Starts streaming to `viewer`, which must be allowed to read everything. Returns false if there
  /// are too many viewers.
  [[nodiscard]] bool Subscribe(const net::http::ExchangePtr& viewer);
  void DisconnectAll();

 private:
  // The steps that build an event, in order.
  void CallNode(api::CallBody call, void (EventFeed::*on_reply)());
  void OnStatus();
  void OnDecidedBlocks();
  void FetchUndecided();
  void OnUndecidedBlocks();
  void FinishRound();
  /// Sends the event as built so far.
  void Broadcast();

  const HttpConfig* config_;
  net::http::Loop* loop_;
  std::vector<net::http::ExchangePtr> viewers_;
  // What the viewers have been sent.
  Slot last_sent_slot_ = 0;
  bool has_new_viewer_ = false;
  Slot base_ = 0;
  bool is_base_current_ = false;  // The node has reported its base since the last viewer came.
  std::uint64_t last_log_line_ = 0;
  std::string last_event_;
  Micros last_sent_at_ = 0;

  bool is_running_ = false;
  text::Json event_;
  api::ChainCall undecided_;
  TraceTail trace_;
  std::optional<ops::Call> call_;
  Task task_;
  net::http::Loop::Timer timer_;
};

}  // namespace cairn::ports
