#pragma once
// Records what this node does for anyone who watches it: a console, or a client that polls. It
// keeps the events of the last seconds, up to a limit for each kind and second, and counts those
// beyond the limit. While nobody watches, each hook costs one branch.
//
// A new node records for a moment even if nobody watches, so that a client which finds it a little
// later still learns how it came back.

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "api/call.h"
#include "core/replica/replica.h"

namespace cairn::node {

class Trace {
 public:
  /// Does not own the replica. `is_cut` tells whether the link to a node is cut. `now` is
  /// monotonic.
  Trace(const replica::Replica* replica, std::function<bool(NodeId)> is_cut, Micros now);

  // Hooks, in the order of a turn.
  /// The replica has processed the message.
  void Took(const replica::Inbound& message) {
    if (kinds_ != 0) {
      NoteTaken(message);
    }
  }
  /// These messages leave now.
  void Sends(std::span<const replica::Outbound> messages) {
    if (kinds_ != 0) {
      NoteSent(messages);
    }
  }
  void Synced(const replica::LedgerWrite& write, Micros took) {
    if (kinds_ != 0) {
      NoteSynced(write, took);
    }
  }
  /// A turn is over.
  void Turned(Micros now) {
    now_ = now;
    if (kinds_ != 0) {
      LookRound();
    }
  }

  /// Selects the kinds (api/trace.h) that this node's own console shows; 0: none.
  void ShowAtConsole(std::uint32_t kinds);
  /// Returns the events that the console has not had yet.
  [[nodiscard]] std::vector<api::TraceEvent> TakeForConsole();
  /// Returns the events that a client has not had yet, and notes that the client watches.
  [[nodiscard]] api::TracePart Tell(const api::TraceCall& call);
  /// Records for a minute, so that a page which opens later still shows the start.
  void RecordForPage() { clients_until_ = now_ + 60 * kSecond; }
  /// Returns whether a client or the page has asked for events within the last second.
  [[nodiscard]] bool IsPolled() const { return now_ < polled_until_; }
  /// Records an injected crash. From now on, the part with the last events reports it.
  void NoteCrash(std::string when);

 private:
  void Watch(std::uint32_t kinds, std::uint32_t console_kinds);
  void SetKinds();
  void NoteTaken(const replica::Inbound& message);
  void NoteSent(std::span<const replica::Outbound> messages);
  void NoteSynced(const replica::LedgerWrite& write, Micros took);
  /// Adds an event if more blocks are decided than at the last call. `from`: the node whose message
  /// said so; 0: none.
  void NoteDecided(NodeId from);
  void LookRound();
  void CountAnew();
  void Add(api::TraceEvent event);
  void Keep(api::TraceEvent event);
  /// The number of the oldest event that is kept.
  [[nodiscard]] std::uint64_t first() const { return last_ + 1 - events_.size(); }

  /// Events of one kind in the current second.
  struct Count {
    std::uint64_t kept = 0;
    std::uint64_t more = 0;
  };

  const replica::Replica* replica_;
  std::function<bool(NodeId)> is_cut_;
  std::uint64_t life_;
  Micros now_;
  std::uint32_t kinds_ = 0;  // all kinds that anybody watches
  std::uint32_t console_kinds_ = 0;
  std::uint32_t client_kinds_ = 0;
  Micros clients_until_ = 0;
  Micros polled_until_ = 0;
  std::string crash_;
  Micros crash_time_ = 0;
  std::deque<api::TraceEvent> events_;
  std::uint64_t last_ = 0;          // number of the newest event
  std::uint64_t console_last_ = 0;  // number of the newest event that the console has had
  std::array<Count, 4> counts_;     // by kind
  Micros counted_since_ = 0;
  Slot decided_ = 0;
};

}  // namespace cairn::node
