#pragma once
// Interceptor wraps the client ports of the node of `cairn crashtest`. It records all calls, and
// holds, delays or rejects them as the test requests (proto/crashtest/crashtest.proto). The test's
// own connection is exempt. Each poll by the test reexamines the held calls, so no timer is needed.

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <unordered_set>
#include <vector>

#include "node/faults/call_recorder.h"
#include "node/faults/client_faults.h"

namespace cairn::node {

class Interceptor final : public ClientFaults {
 public:
  /// Requires: `ports` is in the order of crashtest::PortIndex, and `machine` outlives this object.
  Interceptor(std::vector<std::unique_ptr<ClientPort>> ports, const kv::StateMachine* machine,
              kv::History::ReadBlock read_block);

  [[nodiscard]] bool MayReceive() override {
    return !released_.empty() || ClientFaults::MayReceive();
  }
  std::optional<ports::InboundCall> Next() override;
  void Reply(const ports::ReturnAddress& to, const api::ReplyBody& body) override;
  void ReplyWithRange(const ports::ReturnAddress& to, api::RangePart&& part) override {
    Reply(to, std::move(part));
  }
  void SetFacts(const ports::NodeFacts& facts) override;

 private:
  struct RecordedCall {
    crashtest::CallRecord record;
    bool is_retransmission = false;
    bool needs_answer = false;  // A StaleRead was turned into a RangeCall.
    bool is_feed = false;       // The log gets the watches' own reads instead.
    std::optional<Revision> watch_revision = std::nullopt;
  };
  struct PendingCall {
    ports::InboundCall call;
    Micros arrival_time = 0;
  };
  struct HeldReply {
    ports::ReturnAddress to;
    api::ReplyBody body;
    crashtest::CallRecord record;
  };
  enum class Decision : std::uint8_t { kServe, kHold, kAnswered };

  [[nodiscard]] bool IsBreakingWatches() const override;
  [[nodiscard]] bool IsTestConnection(const ports::ReturnAddress& address) const;
  [[nodiscard]] bool IsCutOff(const ports::ReturnAddress& address) const;
  /// Returns true if the client has given up, or if a real node would have.
  [[nodiscard]] bool HasTimedOut(const ports::ReturnAddress& address, Micros arrival_time) const;
  /// Returns a bit mask of the ports that have an open watch.
  [[nodiscard]] std::uint32_t WatchPortMask() const;

  /// Records a client's call. Answers a call that is meant for this class, and then returns false.
  [[nodiscard]] bool Admit(const ports::InboundCall& call);
  void HandleTestPoll(const ports::ReturnAddress& from, const std::string& encoded);
  void MaybeSendHeldReply();
  void Record(const ports::InboundCall& call);
  [[nodiscard]] Decision Decide(PendingCall* pending);
  [[nodiscard]] bool MustHold(const RecordedCall& recorded) const;
  /// Treats the call as a node without a majority would. `recorded` may be null.
  [[nodiscard]] Decision DecideCutOff(PendingCall* pending, RecordedCall* recorded);
  [[nodiscard]] Decision ReadAtRevision(ports::InboundCall* call, Revision revision,
                                        RecordedCall* recorded);
  /// Returns the reply without what a node that is cut off would not know.
  [[nodiscard]] api::ReplyBody CutOffReply(const ports::ReturnAddress& to,
                                           api::ReplyBody body) const;
  void RecordAndReply(const ports::ReturnAddress& to, const api::ReplyBody& body);

  const kv::StateMachine* const machine_;
  CallRecorder recorder_;
  ports::NodeFacts facts_;
  std::uint64_t test_connection_ = 0;
  crashtest::Interception plan_;
  Revision cut_off_revision_ = 0;  // The store's revision when the ports were cut off.
  // By port, the time of the last watch call or event.
  std::map<std::size_t, Micros> watch_activity_;
  std::unordered_set<std::uint64_t> requests_;
  std::map<std::string, pid_t> origins_;  // By socket.
  std::uint64_t target_request_ = 0;
  std::map<CallId, RecordedCall> recorded_;
  std::set<CallId> interrupted_;  // As of the last poll.
  std::deque<PendingCall> held_;  // Each port bounds its open calls.
  std::deque<PendingCall> released_;
  std::optional<HeldReply> held_reply_;
};

}  // namespace cairn::node
