#pragma once
// The faults of a crash test, and the points at which it injects them.

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "cli/crashtest/call_names.h"
#include "proto/crashtest/crashtest.pb.h"

namespace cairn::cli {

using crashtest::CallKind;
using crashtest::CallRecord;
using CrashRun = crashtest::Run;

enum class Fault : std::uint8_t {
  kBefore,
  kAfter,
  kTimeout,
  kKill,
  kLease,
  kWatch,
  kCompact,
  kLateWatch,
  kOutage,
  kStale,
  // These need three endpoints.
  kLate,
  // These two fail most applications that keep their library's defaults, so `all` leaves them out.
  kOvertake,
  kFreeze,
};

struct FaultRow {
  Fault fault;
  const char* name;
  std::vector<CallKind> kinds;  ///< A point without a call's name counts calls of the first kind.
  bool allows_failure;          ///< See crashtest::Run.
  const char* effect;           ///< For the line of a point.
  const char* needs;            ///< The calls at which it applies.
  const char* sentence;
};

[[nodiscard]] const std::vector<FaultRow>& FaultRows();
[[nodiscard]] const FaultRow& RowOf(Fault fault);
[[nodiscard]] std::vector<std::string> NamesOf(const std::set<Fault>& faults);
/// Returns "write", "read", "watch", "keep-alive", or "" if the kind is no call.
[[nodiscard]] std::string NameOf(CallKind kind);
[[nodiscard]] bool AppliesTo(Fault fault, const CallRecord& call);

/// What the runs without a fault have shown.
struct Baseline {
  CallNames names;
  bool has_failed_write = false;  ///< As after a conflict, so other runs may make fewer writes.
  std::uint32_t ended_leases = 0;
};

struct CrashPoint {
  Fault fault = Fault::kBefore;
  CallKind kind = crashtest::WRITE;
  std::uint32_t number = 0;  ///< Of the call in the first run; 0: a run without a fault.
  /// Threads and timers reorder calls between runs. So the point is at this occurrence of the call's name, or
  /// at the next one to which the fault applies. Without a name, all calls of the kind count.
  std::string name = {};
  std::uint32_t occurrence = 0;
  std::uint32_t mark = 0;  ///< Only calls after this --begin count; 0: all do.
  std::shared_ptr<const Baseline> baseline = nullptr;  ///< Null if the user has named the point.

  /// Returns true if the call counts toward `occurrence`.
  [[nodiscard]] bool Counts(const CallRecord& call) const;
};

/// Parses a list such as "before,lease". `all` includes `kill` only with a check, and `late` only with three
/// endpoints.
[[nodiscard]] Result<std::set<Fault>> ParseFaults(const std::string& list, bool has_check,
                                                  bool has_three_endpoints);
/// Parses a point such as "2:after".
[[nodiscard]] Result<CrashPoint> ParseCrashPoint(const std::string& word, const std::string& name,
                                                 std::uint32_t mark);

struct CrashPlan {
  std::vector<CrashPoint> points;  ///< In the order of the calls.
  std::size_t possible = 0;        ///< The number of points before sampling.
  std::size_t repeated = 0;        ///< The further points that `all_calls` would add.
  std::set<Fault> not_applicable;
};

/// Returns the points at the calls of `first`. Both runs had no fault. A fault with more than 100 points gets
/// an even sample that includes its first and its last point.
[[nodiscard]] CrashPlan PlanCrashPoints(const CrashRun& first, const CrashRun& second,
                                        const std::set<Fault>& faults, bool all_calls);

}  // namespace cairn::cli
