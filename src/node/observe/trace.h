#pragma once
// Records a node's events for subscribers: its console, and clients that poll. It buffers the last
// few seconds of events, up to a limit per kind and second, and counts the events that it drops.
// Without subscribers, each hook costs one branch.
//
// A node records for its first few seconds even without subscribers, so that a client that connects
// a little later still sees the restart.

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "api/call.h"
#include "core/engine/clients.h"
#include "core/replica/replica.h"
#include "node/durable_state.h"

namespace cairn::node {

class Trace {
 public:
  /// The pointers are not owned. `is_cut` returns whether the link to a peer is cut, and `report`
  /// returns the node's status. `now` is monotonic.
  Trace(const replica::Replica* replica, const DurableState* durable,
        std::function<bool(NodeId)> is_cut, std::function<api::StatusReport()> report, Micros now);
  /// Records what the node found on its disk. `facts` is as in api::TracePart::start.
  void RecordStart(Micros time, std::string facts);

  // Hooks, in the order of a turn.
  /// Call it when a call arrives. If it marks the call as traced, OnReply must get the reply.
  void OnCall(engine::InboundCall* call) {
    if (IsRecordingReplay()) {
      RecordCall(call);
    }
  }
  /// Call it after the replica has handled the message. `id` is the sender's id for it, or 0.
  void OnMessage(const replica::Inbound& message, std::uint64_t id) {
    if (kinds_ != 0) {
      RecordReceived(message, id);
    }
  }
  /// The messages have consecutive ids.
  void OnSend(std::span<const replica::Outbound> messages, std::uint64_t first_id) {
    if (kinds_ != 0) {
      RecordSent(messages, first_id);
    }
  }
  void OnSync(const replica::LedgerWrite& write, Micros took) {
    if (kinds_ != 0) {
      RecordSync(write, took);
    }
  }
  /// Implements ports::ReplyObserver.
  void OnReply(const engine::ReturnAddress& to, const api::ReplyBody& body, bool is_awaited);
  /// Call it when an injected fault begins or ends.
  void OnStateChange() { RecordState(/*with_disk=*/false); }
  void OnTurnEnd(Micros now) {
    now_ = now;
    if (kinds_ != 0) {
      PollChanges();
    }
  }

  /// Selects the kinds of events (api/trace.h) that the console shows; 0 means none.
  void SetConsoleKinds(std::uint32_t kinds);
  /// Returns the console's events since the last call.
  [[nodiscard]] std::vector<api::TraceEvent> TakeConsoleEvents();
  /// Returns the events after the call's position, and renews the subscription of the client.
  [[nodiscard]] api::TracePart ServePoll(const api::TraceCall& call,
                                         const engine::ReturnAddress& from = {});
  /// Records for a minute, so that a web page that opens later still shows the start.
  void RecordForPage() { clients_until_ = now_ + 60 * kSecond; }
  /// Returns true if a client or the web page has polled within the last second, and has not yet
  /// been informed of a crash.
  [[nodiscard]] bool IsPolled() const;
  /// Records that the process is about to exit. The poll that returns the last event reports it.
  void RecordCrash(std::string when);

 private:
  void Subscribe(std::uint32_t kinds, std::uint32_t console_kinds);
  void UpdateKinds();
  [[nodiscard]] bool IsRecordingReplay() const { return (kinds_ & api::kTraceReplay) != 0; }
  /// Sets the position where `part` begins, and whether a gap or the start precedes it.
  void Seek(const api::TraceCall& call, api::TracePart* part) const;
  void RecordCall(engine::InboundCall* call);
  /// Adds an event if the node's state has changed. `with_disk` forces the event, and includes what
  /// the disk holds.
  void RecordState(bool with_disk);
  /// Calls RecordState if the promise, the leadership or the members have changed.
  void RecordRole();
  void RecordApplied();
  void RecordReceived(const replica::Inbound& message, std::uint64_t id);
  void RecordSent(std::span<const replica::Outbound> messages, std::uint64_t first_id);
  void RecordSync(const replica::LedgerWrite& write, Micros took);
  /// Adds an event if more blocks are decided than at the last call. `from` is the peer whose
  /// message reported that, or 0.
  void RecordDecided(NodeId from);
  /// Removes the values from the buffered requests if the chain was pruned since the last call.
  void ErasePrunedValues();
  void PollChanges();
  void ResetCounts();
  /// Counts an event against its rate limit, and returns true if it should be recorded.
  [[nodiscard]] bool Admit(api::TraceEventType type);
  void AppendMessage(api::TraceEvent event, std::uint64_t id);
  void Append(api::TraceEvent event);
  /// Returns the number of the oldest buffered event.
  [[nodiscard]] std::uint64_t first() const { return last_ + 1 - events_.size(); }

  /// Events of one kind in the current second.
  struct Count {
    std::uint64_t kept = 0;
    std::uint64_t dropped = 0;
  };

  const replica::Replica* replica_;
  const DurableState* durable_;
  std::function<bool(NodeId)> is_cut_;
  std::function<api::StatusReport()> report_;
  std::uint64_t run_id_;
  Micros now_;
  std::uint32_t kinds_ = 0;  // The kinds that have any subscriber.
  std::uint32_t console_kinds_ = 0;
  std::uint32_t client_kinds_ = 0;
  Micros clients_until_ = 0;
  std::map<std::uint64_t, Micros> polled_until_;  // By subscriber.
  std::string start_facts_;
  Micros start_time_ = 0;
  std::string crash_;
  Micros crash_time_ = 0;
  std::deque<api::TraceEvent> events_;
  std::uint64_t last_ = 0;          // The number of the newest event.
  std::uint64_t console_last_ = 0;  // The number of the last event that the console got.
  std::array<Count, 5> counts_;     // By kind.
  Micros counted_since_ = 0;
  Slot decided_ = 0;
  paxos::Accepted leaders_vote_;  // The last one received. With it, a follower may decide (R5).
  Slot applied_ = 0;
  Slot base_ = 0;
  std::uint64_t erased_ = 0;  // The events up to this number have no values.
  std::string state_;         // As in the last state event.
  Micros state_due_ = 0;
  std::tuple<Ballot, bool, Slot> role_;  // What RecordRole compares.
  /// The IDs of the traced writes that have no reply yet, by port, connection and call. The ports
  /// limit their number.
  std::map<std::tuple<std::size_t, std::uint64_t, std::uint64_t>, std::string> open_writes_;
};

}  // namespace cairn::node
