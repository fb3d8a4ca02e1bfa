#pragma once
// The calls of the application in one run of a crash test, with notes between them.

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <unordered_set>

#include "api/lease.h"
#include "cli/crashtest/crash_points.h"

namespace cairn::cli {

class CallLog {
 public:
  /// Appends to `run`, which must outlive this object. `has_prefix`: the user has passed --prefix.
  CallLog(CrashRun* run, bool has_prefix) : run_(run), has_prefix_(has_prefix) {}

  /// Adds a new call and numbers it, or adds the outcome of a known one. Returns the call if it is new.
  const CallRecord* Add(CallRecord record);
  void AddNote(const std::string& text);
  /// Calls from now on come after this --begin; 0: they are outside the marks.
  void SetMark(std::uint32_t mark);
  /// A restarted node counts its records from the start.
  void NoteRestart();

  /// The newest record of the node's present process.
  [[nodiscard]] std::uint64_t last_id() const { return last_id_; }
  [[nodiscard]] std::uint32_t mark() const { return mark_; }

  bool is_open = false;  ///< Otherwise new calls are dropped, as are those of the set-up.
  /// Long leases of the set-up, which no fault ends unless the application renews them.
  std::set<api::LeaseId> spared_leases;

 private:
  [[nodiscard]] bool MayBePoint(const CallRecord& call);

  CrashRun* const run_;
  const bool has_prefix_;
  std::uint32_t mark_ = 0;
  std::uint64_t last_id_ = 0;
  std::array<std::uint32_t, crashtest::CallKind_ARRAYSIZE> counts_{};
  std::map<std::uint64_t, int> indexes_;  // From a record's id to its index in the run.
  std::unordered_set<std::uint64_t> requests_;
  std::set<api::LeaseId> attached_leases_;  // They have had a key under the prefix.
  std::set<api::LeaseId> renewed_leases_;   // Since the last mark.
};

}  // namespace cairn::cli
