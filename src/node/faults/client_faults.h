#pragma once
// Injects faults between a node's client ports and its engine, and so behind the ports' own retries. A node
// uses this class in place of door::Doors only if its cluster allows faults.
//
// Any such node can cut its clients' connections and break their watches. The node of `cairn crashtest` also
// records all calls, and holds or refuses them as the test requests (api/interception.h). The test's own
// connection is exempt. No fault breaks a guarantee: calls are late or fail, and replies are lost.

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <tuple>
#include <unordered_set>
#include <utility>
#include <vector>

#include "api/interception.h"
#include "core/kv/state_machine.h"
#include "node/door/doors.h"

namespace cairn::node {

class ClientFaults final : public door::Doors {
 public:
  /// Requires: the first door is the native one, and `machine` outlives this object.
  ClientFaults(std::vector<std::unique_ptr<Door>> doors, const kv::StateMachine* machine,
               bool is_crash_test);

  /// Also spares the test's connection, and the connection that has requested the cut.
  void CutClients(std::span<const std::uint64_t> spared) override;
  void BreakWatches() override;

  [[nodiscard]] bool MayReceive() override { return !released_.empty() || Doors::MayReceive(); }
  std::optional<door::InboundCall> Next() override;
  void Reply(const door::ReturnAddress& to, const api::ReplyBody& body) override;
  void ReplyWithRange(const door::ReturnAddress& to, api::RangePart&& part) override;
  void Defer(door::InboundCall call) override;
  void ServeDeferred(const std::function<std::size_t(door::InboundCall&)>& serve,
                     const std::function<bool()>& time_is_up) override;
  void SetFacts(const door::NodeFacts& facts) override;
  void ListInterrupted(std::vector<door::ReturnAddress>* calls) override;

 private:
  using CallId = std::tuple<std::size_t, std::uint64_t, std::uint64_t>;  // Port, connection, call.
  struct RecordedCall {
    api::CallRecord record;
    bool is_retransmission = false;
    bool needs_answer = false;  // A StaleRead was turned into a RangeCall.
  };

  [[nodiscard]] static CallId IdOf(const door::ReturnAddress& address);
  /// Returns false if the call is the test's poll, and has been answered.
  [[nodiscard]] bool Admit(const door::InboundCall& call);
  void Intercept(const door::ReturnAddress& from, const std::string& encoded);
  void Record(const door::InboundCall& call);
  void Report(api::CallRecord record);
  /// Returns true if the engine must serve the call now. Otherwise holds it or answers it.
  [[nodiscard]] bool Route(door::InboundCall* call);
  [[nodiscard]] bool MustHold(const door::InboundCall& call, const RecordedCall* recorded) const;
  /// Makes the read see the revision before its arrival. Returns as Route does.
  [[nodiscard]] bool MakeStale(door::InboundCall* call, RecordedCall* recorded);
  [[nodiscard]] bool HasWatch() const;
  [[nodiscard]] bool BreaksWatches() const;

  const kv::StateMachine* const machine_;
  const bool is_crash_test_;
  std::uint64_t test_connection_ = 0;
  std::uint64_t cutting_connection_ = 0;
  std::map<CallId, door::ReturnAddress> watches_;  // The calls of watches that the engine has.
  Micros last_watch_activity_ = 0;  // A watch has no call there for a moment after each event.
  Micros breaks_watches_until_ = 0;

  api::Interception plan_;
  std::uint32_t matches_ = 0;             // Calls that count toward the breakpoint.
  std::uint64_t breakpoint_request_ = 0;  // Its CallRecord::request.
  std::set<api::LeaseId> held_leases_;
  std::unordered_set<std::uint64_t> requests_;
  std::map<CallId, RecordedCall> recorded_;
  std::uint64_t last_id_ = 0;
  std::deque<api::CallRecord> unconfirmed_;  // Records that the test may not have received.
  std::uint64_t confirmed_ = 0;
  std::deque<door::InboundCall> held_;  // Each port bounds its open calls.
  std::deque<door::InboundCall> released_;
  std::optional<std::pair<door::ReturnAddress, api::ReplyBody>> held_reply_;
};

}  // namespace cairn::node
