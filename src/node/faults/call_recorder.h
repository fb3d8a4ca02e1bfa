#pragma once
// The records that the node of `cairn crashtest` sends to the test: the calls of its clients with the
// state that they met, and the ends of leases.

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "api/call.h"
#include "core/kv/history.h"
#include "proto/crashtest/crashtest.pb.h"

namespace cairn::node {

class CallRecorder {
 public:
  /// Bounds each table of a crash test. Beyond it, the report loses calls.
  static constexpr std::size_t kMaxRecords = std::size_t{1} << 21;

  /// Requires: `machine` outlives this object.
  CallRecorder(const kv::StateMachine* machine, kv::History::ReadBlock read_block)
      : machine_(machine), read_block_(std::move(read_block)) {}

  /// Adds the store's state to the record of a call that has just arrived, and reports it.
  void ReportArrival(const api::CallBody& call, crashtest::CallRecord* record);
  /// Queues the record for the test. A record without an id gets one, and the present time.
  void Report(crashtest::CallRecord* record);
  /// Returns the oldest records after the first `received`, which it forgets.
  [[nodiscard]] crashtest::InterceptedCalls RecordsAfter(std::uint64_t received);

 private:
  void ReportEndedLeases();
  /// Returns the last revision that has changed one of the keys, or 0.
  [[nodiscard]] Revision LastChangeOf(const std::vector<api::KeySpan>& keys);

  const kv::StateMachine* const machine_;
  const kv::History::ReadBlock read_block_;
  std::uint64_t last_id_ = 0;
  std::deque<crashtest::CallRecord> unconfirmed_;  // The test may not have received them.
  std::uint64_t confirmed_ = 0;
  std::set<api::LeaseId> leases_;  // At `leases_slot_`.
  Slot leases_slot_ = 0;
  std::set<api::LeaseId> revoked_;                // A client has asked for their end.
  std::map<std::string, Revision> last_changes_;  // Up to `changes_slot_`.
  Slot changes_slot_ = 0;
};

}  // namespace cairn::node
