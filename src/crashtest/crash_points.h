#pragma once
// Defines the faults of a crash test, and plans the crash points. A crash point is one fault at one
// call of the application.

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "crashtest/call_names.h"
#include "proto/crashtest/crashtest.pb.h"

namespace cairn::crashtest {

using CrashRun = Run;

enum class Fault : std::uint8_t {
  kBefore,     ///< The node crashes before it commits a write.
  kAfter,      ///< The node applies a write, and crashes before the reply.
  kTimeout,    ///< The node applies a write, but the call times out.
  kKill,       ///< The application is killed after a write is applied, before the reply.
  kLease,      ///< A call and the keep-alives are delayed until the leases have ended.
  kWatch,      ///< All watches break before a write, and can resume only after it.
  kCompact,    ///< Like kWatch, and the history is compacted before they can resume.
  kLateWatch,  ///< A watch starts late, while other calls go on.
  kStall,      ///< No call is answered for a while, but the watches stay healthy.
  kOutage,     ///< The node has no majority from this call on.
  kStale,      ///< A serializable read returns old values, as from a follower that lags.
  kRollBack,   ///< The store returns with a lower revision.
  // The faults from here on apply only to etcd's API.
  kLate,      ///< A write times out, and is applied just before the next write.
  kOvertake,  ///< A write times out, and is applied after all later writes.
  kFreeze,    ///< An endpoint answers nothing; if it is the only one, its open connections.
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
/// Returns the description of a call, followed by its process in parentheses unless that is empty.
[[nodiscard]] std::string WithProcess(const std::string& call, const std::string& process);
[[nodiscard]] bool FaultAppliesTo(Fault fault, const CallRecord& call);

/// Observations from the two runs without a fault.
struct Baseline {
  CallNames names;
  bool has_failed_write = false;  ///< Suggests a conflict, so other runs may make fewer writes.
  std::uint32_t ended_leases = 0;
};

struct CrashPoint {
  Fault fault = Fault::kBefore;
  CallKind kind = WRITE;
  std::uint32_t number = 0;  ///< The call's number in the first run; 0 means no fault.
  /// Threads and timers reorder calls between runs, so the point is the call with this name and
  /// `occurrence`, or the next such call to which the fault applies. If empty, all calls of `kind`
  /// count.
  std::string name = {};
  std::uint32_t occurrence = 0;
  std::uint32_t mark = 0;  ///< Only calls after this --begin count; 0 means all calls.
  std::shared_ptr<const Baseline> baseline = nullptr;  ///< Null with --point.
  std::string process = {};  ///< Only the calls of this process count; empty means all calls.

  /// Returns true if the call counts toward `occurrence`.
  [[nodiscard]] bool Matches(const CallRecord& call) const;
};

/// The options of a test on which its faults depend.
struct FaultContext {
  bool has_check = false;
  bool has_service = false;
  bool has_three_endpoints = false;
};

/// Returns the option without which the fault can't be tested, or "" if the test has all it needs.
[[nodiscard]] std::string_view MissingOption(Fault fault, const FaultContext& context);
/// Parses a list such as "before,lease". `all` omits faults that need a missing option, and those
/// that a correct application need not survive.
[[nodiscard]] Result<std::set<Fault>> ParseFaults(const std::string& list,
                                                  const FaultContext& context);
/// Parses a point such as "2:after". `name` and `mark` are the values of --call and --mark.
[[nodiscard]] Result<CrashPoint> ParseCrashPoint(const std::string& arg, const std::string& name,
                                                 std::uint32_t mark);

struct CrashPlan {
  std::vector<CrashPoint> points;   ///< In the order of the calls.
  std::size_t possible_points = 0;  ///< The number of points before sampling.
  std::size_t repeated_points = 0;  ///< The number of points that `all_calls` would add.
  std::set<Fault> not_applicable;
};

/// Plans the points for the calls of `first`; both runs must be without a fault. If there are many,
/// keeps the first two and the last call of each name, unless `all_calls`. A fault that still has
/// more than 100 points gets an even sample, in which the last calls have priority.
[[nodiscard]] CrashPlan PlanCrashPoints(const CrashRun& first, const CrashRun& second,
                                        const std::set<Fault>& faults, bool all_calls);

}  // namespace cairn::crashtest
