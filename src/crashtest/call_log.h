#pragma once
// Records the application's calls in one run of a crash test, along with the test's own notes. The
// application can limit the crash points with marks: it runs `cairn crashtest --begin` and `--end`.

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <unordered_set>

#include "api/lease.h"
#include "crashtest/crash_points.h"

namespace cairn::crashtest {

class CallLog {
 public:
  /// Appends to `run`, which must outlive this object. `has_prefix` is true with --prefix.
  CallLog(CrashRun* run, bool has_prefix) : run_(run), has_prefix_(has_prefix) {}

  /// Appends a new call and returns it, or returns null if the call is dropped. For a known call,
  /// merges the outcome and returns null. Numbers the calls that may be crash points.
  const CallRecord* Add(CallRecord record);
  void AddNote(const std::string& text);
  /// Tags later calls with the number of this --begin; 0 means outside the marks.
  void SetMark(std::uint32_t mark);
  /// Forgets the record ids, because a restarted node numbers its records from the start.
  void OnNodeRestart();

  /// Returns the id of the newest record from the node's current process.
  [[nodiscard]] std::uint64_t last_id() const { return last_id_; }
  [[nodiscard]] std::uint32_t mark() const { return mark_; }

  bool is_recording = false;  ///< While false, as during the set-up, new calls are dropped.
  /// Maps CallRecord.origin to CallRecord.process. Null without several services.
  const std::map<int, std::string>* process_names = nullptr;
  /// Long leases from the set-up. Faults leave them alone unless the application renews them.
  std::set<api::LeaseId> exempt_leases;

 private:
  [[nodiscard]] bool MayBePoint(const CallRecord& call);

  CrashRun* const run_;
  const bool has_prefix_;
  std::uint32_t mark_ = 0;
  std::uint64_t last_id_ = 0;
  std::array<std::uint32_t, CallKind_ARRAYSIZE> counts_{};
  std::map<std::uint64_t, int> indexes_;  // From a record's id to its index in the run.
  std::unordered_set<std::uint64_t> seen_requests_;
  std::set<api::LeaseId> attached_leases_;  // Leases that have had a key under the prefix.
  std::set<api::LeaseId> renewed_leases_;   // Leases renewed since the last mark.
};

}  // namespace cairn::crashtest
