#pragma once
// CallRecorder queues the records that the node of `cairn crashtest` sends to the test: client
// calls with the store's state at their arrival, and lease expiries.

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
  /// Limits each table of a crash test. Further calls are missing from the report.
  static constexpr std::size_t kMaxRecords = std::size_t{1} << 21;

  /// Requires: `machine` outlives this object.
  CallRecorder(const kv::StateMachine* machine, kv::History::ReadBlock read_block)
      : machine_(machine), read_block_(std::move(read_block)) {}

  /// Adds the store's state to the record of a call that has just arrived, and queues the record.
  void ReportArrival(const api::CallBody& call, crashtest::CallRecord* record);
  /// Queues the record for the test. A record without an id gets an id and the current time.
  void Report(crashtest::CallRecord* record);
  /// Discards the first `received` records ever queued, and returns a batch of the following ones.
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
  std::set<api::LeaseId> leases_;  // As of `leases_slot_`.
  Slot leases_slot_ = 0;
  std::set<api::LeaseId> revoked_;                // Leases that a client has asked to revoke.
  std::map<std::string, Revision> last_changes_;  // Up to `changes_slot_`.
  Slot changes_slot_ = 0;
};

}  // namespace cairn::node
