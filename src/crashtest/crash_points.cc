#include "crashtest/crash_points.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <sstream>
#include <tuple>
#include <utility>

#include "base/text/lines.h"
#include "base/text/number.h"
#include "base/text/text.h"

namespace cairn::crashtest {
namespace {

constexpr std::size_t kMaxPointsPerFault = 100;
constexpr std::uint64_t kMaxCallNumber = 1'000'000;
/// A test with at most this many points has all its calls tested.
constexpr std::size_t kFewPoints = 60;
constexpr int kFirstPointsPerName = 2;

const FaultSpec* FindFaultSpec(std::string_view name) {
  const auto spec = std::ranges::find(AllFaultSpecs(), name, &FaultSpec::name);
  return spec == AllFaultSpecs().end() ? nullptr : &*spec;
}

std::string JoinAllFaultNames() {
  std::vector<std::string> names;
  std::ranges::transform(AllFaultSpecs(), std::back_inserter(names), &FaultSpec::name);
  return text::JoinWords(names);
}

std::set<std::string> MaskedCallNames(const CrashRun& run) {
  std::set<std::string> names;
  for (const CallRecord& call : run.calls()) {
    if (call.number() != 0) {
      names.insert(MaskLongNumbers(call.name()));
    }
  }
  return names;
}

/// The mark, the process and the stable name. Calls that share these are counted together.
using CallGroup = std::tuple<std::uint32_t, std::string, std::string>;

struct Candidate {
  CrashPoint point;
  CallGroup group;
  int call_index = 0;
  bool is_early = false;  // It is among the first points of its fault and name.
  bool is_last = false;
};

/// Lists each fault at each call of `run` to which it applies.
std::vector<Candidate> ListCandidates(const CrashRun& run, const std::set<Fault>& faults,
                                      const std::shared_ptr<const Baseline>& baseline) {
  std::vector<Candidate> candidates;
  std::map<CallGroup, std::uint32_t> occurrences;
  std::map<std::pair<Fault, CallGroup>, int> counts;
  for (int index = 0; index < run.calls_size(); ++index) {
    const CallRecord& call = run.calls(index);
    if (call.number() == 0 || (run.marks() > 0 && call.mark() == 0)) {
      continue;
    }
    const std::string name = baseline->names.StableName(call.name());
    const CallGroup group(call.mark(), call.process(), name);
    const std::uint32_t occurrence = ++occurrences[group];
    for (const Fault fault : faults) {
      if (FaultAppliesTo(fault, call)) {
        // Only the first keep-alive of each lease has a number, and each of them is a point.
        const bool is_early =
            ++counts[{fault, group}] <= kFirstPointsPerName || call.kind() == KEEP_ALIVE;
        candidates.push_back({{fault, call.kind(), call.number(), name, occurrence, call.mark(),
                               baseline, call.process()},
                              group,
                              index,
                              is_early});
      }
    }
  }
  return candidates;
}

/// Removes the later calls of a name that the second run has not made, such as those of a polling
/// loop, because most runs would not reach them. Then marks each name's last call.
void MarkLastCalls(const CrashRun& second, const Baseline& baseline, bool all_calls,
                   std::vector<Candidate>* candidates) {
  std::map<CallGroup, std::uint32_t> made;
  for (const CallRecord& call : second.calls()) {
    made[{call.mark(), call.process(), baseline.names.StableName(call.name())}] +=
        call.number() != 0 ? 1 : 0;
  }
  std::erase_if(*candidates, [&](const Candidate& each) {
    return !all_calls && !each.is_early && each.point.occurrence > made[each.group];
  });
  std::set<std::pair<Fault, CallGroup>> seen;
  for (auto each = candidates->rbegin(); each != candidates->rend(); ++each) {
    each->is_last = seen.insert({each->point.fault, each->group}).second;
  }
}

}  // namespace

const std::vector<FaultSpec>& AllFaultSpecs() {
  // clang-format off
  static const std::vector<FaultSpec> kSpecs = {
      {Fault::kBefore, "before", {WRITE}, false, "request lost", "write",
       "The node crashed before it committed the write, and restarted."},
      {Fault::kAfter, "after", {WRITE}, false, "applied, reply lost", "write",
       "The node applied the write, crashed before the reply, and restarted."},
      {Fault::kTimeout, "timeout", {WRITE}, false, "applied, timed out", "write",
       "The node applied the write, but the client's call timed out."},
      {Fault::kKill, "kill", {WRITE}, true, "applied, application killed", "write",
       "The write was applied. Before the reply the application got SIGKILL, and ran again."},
      {Fault::kLease, "lease", {WRITE, KEEP_ALIVE}, true, "held until the leases expire",
       "write while a lease exists",
       "This call and the keep-alives were delayed until the leases had ended. Other calls went on."},
      {Fault::kWatch, "watch", {WRITE}, false, "watches broken", "write while a watch is open",
       "All watches broke before the write, and could resume only after it."},
      {Fault::kCompact, "compact", {WRITE}, true, "watches broken, history compacted",
       "write while a watch is open",
       "All watches broke before the write, and the history was compacted before they could resume."},
      {Fault::kLateWatch, "late-watch", {WATCH}, false, "starts late", "watch",
       "The watch started late, while other calls went on."},
      {Fault::kStall, "stall", {READ}, true, "node stalls", "read",
       "From this read on, the node answered no read or write for a while. Open watches stayed healthy."},
      {Fault::kOutage, "outage", {READ, WRITE, WATCH}, true, "node cut off", "call",
       "From this call on, a node had no majority: its calls waited and failed, and watches stayed "
       "open but quiet unless they required a leader."},
      {Fault::kStale, "stale", {READ}, false, "stale result",
       "serializable read of a key that has changed",
       "The serializable read saw its keys before their last change, as at a follower that lags."},
      {Fault::kRollBack, "rollback", {WRITE}, true, "applied, store rolled back", "write",
       "After the write, the store returned with older data and a lower revision, as after a restore."},
      {Fault::kLate, "late", {WRITE}, false, "timed out, applied late", "write at etcd's API",
       "The write timed out. Reads did not see it, and it was applied just before the next write."},
      {Fault::kOvertake, "overtake", {WRITE}, false, "timed out, applied last",
       "write at etcd's API", "The write timed out, and was applied after all later writes."},
      {Fault::kFreeze, "freeze", {READ, WRITE, WATCH}, true, "connections go silent", "call at etcd's API",
       "From this call on, a node kept its connections open, and answered nothing on them."},
  };
  // clang-format on
  return kSpecs;
}

const FaultSpec& GetFaultSpec(Fault fault) {
  return AllFaultSpecs().at(static_cast<std::size_t>(fault));
}

std::vector<std::string> ToFaultNames(const std::set<Fault>& faults) {
  std::vector<std::string> names;
  std::ranges::transform(faults, std::back_inserter(names),
                         [](Fault fault) { return GetFaultSpec(fault).name; });
  return names;
}

std::string CallKindName(CallKind kind) {
  return std::array{"", "write", "read", "watch", "keep-alive", ""}.at(
      static_cast<std::size_t>(kind));
}

std::string WithProcess(const std::string& call, const std::string& process) {
  return process.empty() ? call : call + " (" + process + ")";
}

bool FaultAppliesTo(Fault fault, const CallRecord& call) {
  const bool needs_watch = fault == Fault::kWatch || fault == Fault::kCompact;
  return std::ranges::count(GetFaultSpec(fault).kinds, call.kind()) > 0 &&
         (!needs_watch || call.has_watch()) && (fault != Fault::kLease || call.leases() != 0) &&
         (fault != Fault::kStale || call.stale_revision() != 0) &&
         (fault < Fault::kLate || call.port() >= ETCD_PORT);
}

bool CrashPoint::Matches(const CallRecord& call) const {
  if (call.number() == 0 || (mark != 0 && call.mark() != mark) ||
      (!process.empty() && call.process() != process)) {
    return false;
  }
  return name.empty()          ? call.kind() == kind
         : baseline != nullptr ? baseline->names.StableName(call.name()) == name
                               : MatchesPattern(MaskLongNumbers(call.name()), name);
}

std::string_view MissingOption(Fault fault, const FaultContext& context) {
  const bool needs_endpoints = fault == Fault::kLate || fault == Fault::kOvertake;
  return needs_endpoints && !context.has_three_endpoints   ? "--endpoints 3"
         : fault == Fault::kRollBack && !context.has_check ? "--check"
                                                           : "";
}

Result<std::set<Fault>> ParseFaults(const std::string& list, const FaultContext& context) {
  std::set<Fault> faults;
  std::istringstream items(list + ",");
  for (std::string item; std::getline(items, item, ',');) {
    const std::string name = text::Lower(text::Trim(item));
    if (name != "all" && FindFaultSpec(name) == nullptr) {
      return Status::Usage("there is no fault " + text::Quote(item) +
                           "; --faults takes all, or a comma-separated list of " +
                           JoinAllFaultNames());
    }
    for (const FaultSpec& spec : AllFaultSpecs()) {
      const bool is_in_all = spec.fault == Fault::kKill     ? context.has_check
                             : spec.fault == Fault::kLate   ? context.has_three_endpoints
                             : spec.fault == Fault::kFreeze ? context.has_service
                                                            : spec.fault < Fault::kRollBack;
      if (name == spec.name || (name == "all" && is_in_all)) {
        faults.insert(spec.fault);
      }
    }
  }
  return faults;
}

Result<CrashPoint> ParseCrashPoint(const std::string& arg, const std::string& name,
                                   std::uint32_t mark) {
  const std::size_t colon = arg.find(':');
  const auto number = static_cast<std::uint32_t>(
      text::ParseNumber(arg.substr(0, colon), kMaxCallNumber).value_or(0));
  const FaultSpec* const spec = FindFaultSpec(arg.substr(colon + 1));
  if (number == 0 || spec == nullptr) {
    return Status::Usage(text::Quote(arg) +
                         " is not a crash point; name a call's number and a fault, as in 1:before "
                         "or 2:after. The faults are " +
                         JoinAllFaultNames());
  }
  return CrashPoint{spec->fault, spec->kinds.front(), number, MaskLongNumbers(name), number, mark};
}

CrashPlan PlanCrashPoints(const CrashRun& first, const CrashRun& second,
                          const std::set<Fault>& faults, bool all_calls) {
  const auto baseline = std::make_shared<Baseline>();
  baseline->names = CallNames(MaskedCallNames(first), MaskedCallNames(second));
  baseline->ended_leases = std::max(first.ended_leases(), second.ended_leases());
  baseline->has_failed_write = std::ranges::any_of(first.calls(), [](const CallRecord& call) {
    return call.kind() == WRITE && call.has_failed();
  });
  std::vector<Candidate> candidates = ListCandidates(first, faults, baseline);
  const std::size_t all_points = candidates.size();
  MarkLastCalls(second, *baseline, all_calls, &candidates);
  if (!all_calls && candidates.size() > kFewPoints) {
    std::erase_if(candidates,
                  [](const Candidate& each) { return !each.is_early && !each.is_last; });
  }
  CrashPlan plan{.points = {},
                 .possible_points = candidates.size(),
                 .repeated_points = all_points - candidates.size(),
                 .not_applicable = faults};
  std::map<std::pair<Fault, bool>, std::vector<Candidate>> groups;  // Last calls come first.
  for (const Candidate& each : candidates) {
    groups[{each.point.fault, !each.is_last}].push_back(each);
    plan.not_applicable.erase(each.point.fault);
  }
  std::map<std::pair<int, Fault>, CrashPoint> chosen;
  std::map<Fault, std::size_t> taken;
  for (const auto& [key, group] : groups) {
    const std::size_t count = std::min(group.size(), kMaxPointsPerFault - taken[key.first]);
    taken[key.first] += count;
    for (std::size_t i = 0; i < count; ++i) {
      const Candidate& each = group[i * (group.size() - 1) / std::max<std::size_t>(count - 1, 1)];
      chosen[{each.call_index, key.first}] = each.point;
    }
  }
  for (const auto& [order, point] : chosen) {
    plan.points.push_back(point);
  }
  return plan;
}

}  // namespace cairn::crashtest
