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
  Interceptor(std::vector<std::unique_ptr<Door>> doors, const kv::StateMachine* machine,
              kv::History::ReadBlock read_block);

  [[nodiscard]] bool MayReceive() override {
    return !released_.empty() || ClientFaults::MayReceive();
  }
  std::optional<door::InboundCall> Next() override;
  void Reply(const door::ReturnAddress& to, const api::ReplyBody& body) override;
  void ReplyWithRange(const door::ReturnAddress& to, api::RangePart&& part) override {
    Reply(to, std::move(part));
  }
  void SetFacts(const door::NodeFacts& facts) override;

 private:
  struct RecordedCall {
    crashtest::CallRecord record;
    bool is_retransmission = false;
    bool needs_answer = false;  // A StaleRead was turned into a RangeCall.
    std::optional<Revision> watches_after = std::nullopt;
  };
  struct PendingCall {
    door::InboundCall call;
    Micros arrived = 0;
  };
  struct HeldReply {
    door::ReturnAddress to;
    api::ReplyBody body;
    crashtest::CallRecord record;
  };
  enum class Decision : std::uint8_t { kServe, kHold, kAnswered };

  [[nodiscard]] bool BreaksWatches() const override;
  [[nodiscard]] bool IsOfTheTest(const door::ReturnAddress& address) const;
  [[nodiscard]] bool IsCutOff(const door::ReturnAddress& address) const;
  /// Returns true if the client has given up, or if a real node would have.
  [[nodiscard]] bool HasTimedOut(const door::ReturnAddress& address, Micros arrived) const;
  /// Returns a bit mask of the ports that have an open watch.
  [[nodiscard]] std::uint32_t WatchPorts() const;

  /// Records a client's call. Answers a call that is meant for this class, and then returns false.
  [[nodiscard]] bool Admit(const door::InboundCall& call);
  void Intercept(const door::ReturnAddress& from, const std::string& encoded);
  void SettleHeldReply();
  void Record(const door::InboundCall& call);
  [[nodiscard]] Decision Decide(PendingCall* pending);
  [[nodiscard]] bool MustHold(const RecordedCall& recorded) const;
  /// Treats the call as a node without a majority would. `recorded` may be null.
  [[nodiscard]] Decision DecideCutOff(PendingCall* pending, RecordedCall* recorded);
  [[nodiscard]] Decision ReadThePast(door::InboundCall* call, Revision revision,
                                     RecordedCall* recorded);
  /// Returns the reply without what a node that is cut off would not know.
  [[nodiscard]] api::ReplyBody CutOffReply(const door::ReturnAddress& to,
                                           api::ReplyBody body) const;
  void Answer(const door::ReturnAddress& to, const api::ReplyBody& body);

  const kv::StateMachine* const machine_;
  CallRecorder recorder_;
  door::NodeFacts facts_;
  std::uint64_t test_connection_ = 0;
  crashtest::Interception plan_;
  Revision cut_off_revision_ = 0;  // The store's revision when the ports were cut off.
  // By port, the time of the last watch call or event.
  std::map<std::size_t, Micros> watch_activity_;
  std::unordered_set<std::uint64_t> requests_;
  std::uint64_t target_request_ = 0;
  std::map<CallId, RecordedCall> recorded_;
  std::set<CallId> interrupted_;  // As of the last poll.
  std::deque<PendingCall> held_;  // Each port bounds its open calls.
  std::deque<PendingCall> released_;
  std::optional<HeldReply> held_reply_;
};

}  // namespace cairn::node
