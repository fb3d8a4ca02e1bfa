#pragma once
// The faults of a crash test, and the points at which it injects them.

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "api/interception.h"
#include "base/common/status.h"

namespace cairn::cli {

enum class Fault : std::uint8_t {
  kBefore,
  kAfter,
  kKill,
  kLease,
  kWatch,
  kCompact,
  kLateWatch,
  kOutage,
  kStale,
};

struct FaultRow {
  Fault fault;
  const char* name;
  api::CallKind kind;
  bool
      allows_failure;  ///< A correct command may stop with an error, so a check alone judges the run.
  const char* effect;  ///< For the line of a point.
  const char* needs;   ///< The calls at which it applies.
  const char* sentence;
};

[[nodiscard]] std::set<Fault> EveryFault();
[[nodiscard]] std::vector<std::string> NamesOf(const std::set<Fault>& faults);
[[nodiscard]] const FaultRow& RowOf(Fault fault);
/// Returns "write", "read", "watch", or "" for a note.
[[nodiscard]] std::string NameOf(api::CallKind kind);

/// A call of the command, or a note between its calls.
struct LoggedCall : api::CallRecord {
  std::uint32_t number = 0;  ///< Among the run's calls of the same kind, from 1.
  bool is_marked = false;    ///< It came between --begin and --end.

  static auto Fields(auto& self) {
    return std::tuple_cat(CallRecord::Fields(self), std::tie(self.number, self.is_marked));
  }
};

/// What the run without a fault has shown.
struct FirstRun {
  std::set<std::string> identities;
  bool has_marks = false;
  bool has_failed_write = false;  ///< As after a conflict, so other runs may make fewer writes.
};

struct CrashPoint {
  Fault fault = Fault::kBefore;
  std::uint32_t number = 0;  ///< Of the call among those of its kind; 0: a run without a fault.
  /// Threads reorder calls between runs. So if this is set, the point is at the call with this identity
  /// (api::IdentityOf) and occurrence, whatever its number is.
  std::string identity = {};
  std::uint32_t occurrence = 0;
  std::uint32_t lease_seconds = 0;  ///< The shortest lease at this call in the first run.
  std::shared_ptr<const FirstRun> first_run = nullptr;  ///< Null if the user has named the point.
};

/// Parses a list such as "before,lease". `all` includes `kill` only if the test has a check.
[[nodiscard]] Result<std::set<Fault>> ParseFaults(const std::string& list, bool has_check);
/// Parses a point such as "2:after". With an identity, the number is the occurrence.
[[nodiscard]] Result<CrashPoint> ParseCrashPoint(const std::string& word,
                                                 const std::string& identity);

struct CrashPlan {
  std::vector<CrashPoint> points;  ///< In the order of the calls.
  std::size_t possible = 0;        ///< The number of points before sampling.
  std::set<Fault> not_applicable;
};

/// Returns the points of a run without a fault. A fault with more than 100 points gets an even sample that
/// includes its first and its last point.
[[nodiscard]] CrashPlan PlanCrashPoints(const std::vector<LoggedCall>& calls, bool has_marks,
                                        const std::set<Fault>& faults);

}  // namespace cairn::cli
