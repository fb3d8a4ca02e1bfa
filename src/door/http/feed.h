#pragma once
// What the viewers of the page are told: one event every quarter of a second, the same for all of
// them, so that a thousand cost the node's loop what one costs. Without viewers nothing is asked.
//
// An event is one line of JSON with the fields node (json/status_json.h), blocks (json/block_json.h, those decided since the last event, the newest at most), trace
// (messages that this node has sent, and what happened to it) and log.

#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "door/http/node_facts.h"
#include "door/http/viewers.h"
#include "door/http/writes.h"
#include "text/json.h"

namespace cairn::door {

class Feed {
 public:
  Feed(HttpFacts facts, Ask ask);
  /// The answers that it waits for must come, or be refused.
  ~Feed();
  Feed(const Feed&) = delete;
  Feed& operator=(const Feed&) = delete;

  void Add(std::shared_ptr<HttpConnection> viewer);
  /// Ends the connections of all viewers.
  void SendAway() { viewers_.Clear(); }
  /// There can be no more viewers.
  [[nodiscard]] bool full() const { return viewers_.count() >= Viewers::kMost; }

 private:
  void Run();
  /// Empty: nothing has changed.
  std::string NextEvent();
  text::Json NodeNow();
  text::Json NewBlocks(Slot decided);
  text::Json NewTrace();
  text::Json NewLog();

  HttpFacts facts_;
  Ask ask_;
  Viewers viewers_;
  // What the viewers have been told.
  Slot told_decided_ = 0;
  std::uint64_t trace_life_ = 0;
  std::uint64_t trace_last_ = 0;
  std::uint64_t log_last_ = 0;
  std::string last_event_;
  Micros last_time_ = 0;

  std::mutex mutex_;
  std::condition_variable changed_;
  bool end_ = false;
  std::thread thread_;
};

}  // namespace cairn::door
