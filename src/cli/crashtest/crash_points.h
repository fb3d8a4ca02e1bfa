#pragma once
// Defines the faults of a crash test, and plans the crash points. A crash point is one fault at one
// call of the application.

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
  // The faults from here on need three endpoints.
  kLate,
  // `all` omits these two, because they fail most applications that keep their library's defaults.
  kOvertake,
  kFreeze,
};

struct FaultSpec {
  Fault fault;
  const char* name;
  std::vector<CallKind> kinds;  ///< A point without a call name counts the first kind.
  bool allows_failure;          ///< A correct command may exit with an error.
  const char* effect;           ///< A short phrase for the title of a point.
  const char* requirement;      ///< Describes the calls to which the fault applies.
  const char* explanation;
};

[[nodiscard]] const std::vector<FaultSpec>& AllFaultSpecs();
[[nodiscard]] const FaultSpec& GetFaultSpec(Fault fault);
[[nodiscard]] std::vector<std::string> ToFaultNames(const std::set<Fault>& faults);
/// Returns "write", "read", "watch" or "keep-alive", or "" if the kind is not a call.
[[nodiscard]] std::string CallKindName(CallKind kind);
[[nodiscard]] bool FaultAppliesTo(Fault fault, const CallRecord& call);

/// Observations from the two runs without a fault.
struct Baseline {
  CallNames names;
  bool has_failed_write = false;  ///< Suggests a conflict, so other runs may make fewer writes.
  std::uint32_t ended_leases = 0;
};

struct CrashPoint {
  Fault fault = Fault::kBefore;
  CallKind kind = crashtest::WRITE;
  std::uint32_t number = 0;  ///< The call's number in the first run; 0 means no fault.
  /// Threads and timers reorder calls between runs, so the point is the call with this name and
  /// `occurrence`, or the next such call to which the fault applies. If empty, all calls of `kind`
  /// count.
  std::string name = {};
  std::uint32_t occurrence = 0;
  std::uint32_t mark = 0;  ///< Only calls after this --begin count; 0 means all calls.
  std::shared_ptr<const Baseline> baseline = nullptr;  ///< Null with --point.

  /// Returns true if the call counts toward `occurrence`.
  [[nodiscard]] bool Matches(const CallRecord& call) const;
};

/// Parses a list such as "before,lease". `all` includes `kill` only with a check, `late` only with
/// three endpoints, and never `overtake` or `freeze`.
[[nodiscard]] Result<std::set<Fault>> ParseFaults(const std::string& list, bool has_check,
                                                  bool has_three_endpoints);
/// Parses a point such as "2:after". `name` and `mark` are the values of --call and --mark.
[[nodiscard]] Result<CrashPoint> ParseCrashPoint(const std::string& arg, const std::string& name,
                                                 std::uint32_t mark);

struct CrashPlan {
  std::vector<CrashPoint> points;   ///< In the order of the calls.
  std::size_t possible_points = 0;  ///< The number of points before sampling.
  std::size_t repeated_points = 0;  ///< The number of points that `all_calls` would add.
  std::set<Fault> not_applicable;
};

/// Plans the points for the calls of `first`; both runs must be without a fault. A fault with more
/// than 100 points gets an even sample that includes its first and last point.
[[nodiscard]] CrashPlan PlanCrashPoints(const CrashRun& first, const CrashRun& second,
                                        const std::set<Fault>& faults, bool all_calls);

}  // namespace cairn::cli
