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
  /// Does not own the pointers. `is_cut` returns whether the link to a node is cut, and `report` the node's
  /// status. `now` is monotonic.
  Trace(const replica::Replica* replica, const DurableState* durable,
        std::function<bool(NodeId)> is_cut, std::function<api::StatusReport()> report, Micros now);
  /// Records what the node has found on its disk. `facts` is as in api::TracePart::start.
  void NoteStart(Micros time, std::string facts);

  // Hooks, in the order of a turn.
  /// A call has arrived. If the trace records it, NoteReply must see its reply.
  void Received(engine::InboundCall* call) {
    if (IsReplayed()) {
      NoteCall(call);
    }
  }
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
  /// See door::ReplyObserver.
  void NoteReply(const engine::ReturnAddress& to, const api::ReplyBody& body, bool is_awaited);
  /// A fault has begun or ended.
  void StateChanged() { NoteState(/*with_disk=*/false); }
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
  /// Returns the events that a client has not had yet, and notes that the client at `from` watches.
  [[nodiscard]] api::TracePart Tell(const api::TraceCall& call,
                                    const engine::ReturnAddress& from = {});
  /// Records for a minute, so that a page which opens later still shows the start.
  void RecordForPage() { clients_until_ = now_ + 60 * kSecond; }
  /// Returns whether a client or the page has asked for events within the last second, and has not yet
  /// learned of a crash.
  [[nodiscard]] bool IsPolled() const;
  /// Records that the process is about to end. From now on, the part with the last events reports it.
  void NoteCrash(std::string when);

 private:
  void Watch(std::uint32_t kinds, std::uint32_t console_kinds);
  void SetKinds();
  [[nodiscard]] bool IsReplayed() const { return (kinds_ & api::kTraceReplay) != 0; }
  /// Sets where the part begins, and what precedes its first event.
  void Locate(const api::TraceCall& call, api::TracePart* part) const;
  void NoteCall(engine::InboundCall* call);
  /// Adds an event if the node's state has changed. `with_disk`: adds it in any case, with the disk's content.
  void NoteState(bool with_disk);
  /// Calls NoteState if the node's promise, its leadership or the members have changed.
  void NoteRole();
  void NoteApplied();
  void NoteTaken(const replica::Inbound& message);
  void NoteSent(std::span<const replica::Outbound> messages);
  void NoteSynced(const replica::LedgerWrite& write, Micros took);
  /// Adds an event if more blocks are decided than at the last call. `from`: the node whose message
  /// said so; 0: none.
  void NoteDecided(NodeId from);
  void LookRound();
  void CountAnew();
  /// Counts an event, and returns whether it is to be kept.
  [[nodiscard]] bool Admits(api::TraceVerb verb);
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
  const DurableState* durable_;
  std::function<bool(NodeId)> is_cut_;
  std::function<api::StatusReport()> report_;
  std::uint64_t life_;
  Micros now_;
  std::uint32_t kinds_ = 0;  // all kinds that anybody watches
  std::uint32_t console_kinds_ = 0;
  std::uint32_t client_kinds_ = 0;
  Micros clients_until_ = 0;
  std::map<std::uint64_t, Micros> polled_until_;  // by watcher
  std::string start_;
  Micros start_time_ = 0;
  std::string crash_;
  Micros crash_time_ = 0;
  std::deque<api::TraceEvent> events_;
  std::uint64_t last_ = 0;          // number of the newest event
  std::uint64_t console_last_ = 0;  // number of the newest event that the console has had
  std::array<Count, 5> counts_;     // by kind
  Micros counted_since_ = 0;
  Slot decided_ = 0;
  Slot applied_ = 0;
  std::string state_;  // as in the last event
  Micros state_due_ = 0;
  std::tuple<Ballot, bool, Slot> role_;  // what NoteRole compares
  /// The IDs of the recorded writes that have no reply yet, by port, connection and call. The ports bound
  /// their number.
  std::map<std::tuple<std::size_t, std::uint64_t, std::uint64_t>, std::string> open_;
};

}  // namespace cairn::node
