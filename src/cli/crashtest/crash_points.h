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
  kBefore,     ///< The node crashes before it commits a write.
  kAfter,      ///< The node applies a write, and crashes before the reply.
  kTimeout,    ///< The node applies a write, but the call times out.
  kKill,       ///< The application is killed after a write is applied, before the reply.
  kLease,      ///< A call and the keep-alives are delayed until the leases have ended.
  kWatch,      ///< All watches break before a write, and can resume only after it.
  kCompact,    ///< Like kWatch, and the history is compacted before they can resume.
  kLateWatch,  ///< A watch starts late, while other calls go on.
  kOutage,     ///< The node has no majority from this call on.
  kStale,      ///< A serializable read returns old values, as from a follower that lags.
  // The faults from here on need three endpoints.
  kLate,  ///< A write times out, and is applied just before the next write.
  // `--faults all` omits these two: they fail most applications that use their library's defaults.
  kOvertake,  ///< A write times out, and is applied after all later writes.
  kFreeze,    ///< The node accepts connections and answers nothing.
};

struct FaultSpec {
  Fault fault;
  const char* name;
  std::vector<CallKind> kinds;  ///< A point without a call name counts the first kind.
  bool allows_failure;          ///< The command may exit with an error, if there is a check.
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
