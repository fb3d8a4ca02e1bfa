#include "cli/crashtest/crash_points.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <sstream>
#include <tuple>
#include <utility>

#include "base/text/lines.h"
#include "base/text/text.h"
#include "cli/terminal/command_line.h"

namespace cairn::cli {
namespace {

constexpr std::size_t kMaxPointsOfAFault = 100;
constexpr std::uint64_t kMaxCallNumber = 1'000'000;
constexpr int kPointsOfAName = 2;

const FaultRow* FindFault(std::string_view name) {
  const auto row = std::ranges::find(FaultRows(), name, &FaultRow::name);
  return row == FaultRows().end() ? nullptr : &*row;
}

std::string FaultNames() {
  std::vector<std::string> names;
  std::ranges::transform(FaultRows(), std::back_inserter(names), &FaultRow::name);
  return text::JoinWords(names);
}

std::set<std::string> MaskedNamesOf(const CrashRun& run) {
  std::set<std::string> names;
  for (const CallRecord& call : run.calls()) {
    if (call.number() != 0) {
      names.insert(MaskLongNumbers(call.name()));
    }
  }
  return names;
}

}  // namespace

const std::vector<FaultRow>& FaultRows() {
  using crashtest::KEEP_ALIVE;
  using crashtest::READ;
  using crashtest::WATCH;
  using crashtest::WRITE;
  // clang-format off
  static const std::vector<FaultRow> kRows = {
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
      {Fault::kOutage, "outage", {READ, WRITE, WATCH}, true, "node cut off", "call",
       "From this call on, a node had no majority: its calls waited and failed, and watches stayed "
       "open but quiet unless they required a leader."},
      {Fault::kStale, "stale", {READ}, false, "stale result",
       "serializable read of a key that has changed",
       "The serializable read saw its keys before their last change, as at a follower that lags."},
      {Fault::kLate, "late", {WRITE}, false, "timed out, applied late", "write at etcd's API",
       "The write timed out. Reads did not see it, and it was applied just before the next write."},
      {Fault::kOvertake, "overtake", {WRITE}, false, "timed out, applied last",
       "write at etcd's API", "The write timed out, and was applied after all later writes."},
      {Fault::kFreeze, "freeze", {READ, WRITE, WATCH}, false, "node frozen", "call at etcd's API",
       "From this call on, a node accepted connections and answered nothing."},
  };
  // clang-format on
  return kRows;
}

const FaultRow& RowOf(Fault fault) { return FaultRows().at(static_cast<std::size_t>(fault)); }

std::vector<std::string> NamesOf(const std::set<Fault>& faults) {
  std::vector<std::string> names;
  std::ranges::transform(faults, std::back_inserter(names),
                         [](Fault fault) { return RowOf(fault).name; });
  return names;
}

std::string NameOf(CallKind kind) {
  return std::array{"", "write", "read", "watch", "keep-alive", ""}.at(
      static_cast<std::size_t>(kind));
}

bool AppliesTo(Fault fault, const CallRecord& call) {
  const bool needs_watch = fault == Fault::kWatch || fault == Fault::kCompact;
  return std::ranges::count(RowOf(fault).kinds, call.kind()) > 0 &&
         (!needs_watch || call.has_watch()) && (fault != Fault::kLease || call.leases() != 0) &&
         (fault != Fault::kStale || call.stale_revision() != 0) &&
         (fault < Fault::kLate || call.port() >= crashtest::ETCD_PORT);
}

bool CrashPoint::Counts(const CallRecord& call) const {
  if (call.number() == 0 || (mark != 0 && call.mark() != mark)) {
    return false;
  }
  return name.empty()          ? call.kind() == kind
         : baseline != nullptr ? baseline->names.StableName(call.name()) == name
                               : MatchesPattern(MaskLongNumbers(call.name()), name);
}

Result<std::set<Fault>> ParseFaults(const std::string& list, bool has_check,
                                    bool has_three_endpoints) {
  std::set<Fault> faults;
  std::istringstream words(list + ",");
  for (std::string word; std::getline(words, word, ',');) {
    const std::string name = text::Lower(text::Trim(word));
    if (name != "all" && FindFault(name) == nullptr) {
      return Status::Usage("there is no fault " + text::Quote(word) +
                           "; --faults takes all, or a comma-separated list of " + FaultNames());
    }
    for (const FaultRow& row : FaultRows()) {
      const bool is_in_all = row.fault == Fault::kKill   ? has_check
                             : row.fault == Fault::kLate ? has_three_endpoints
                                                         : row.fault < Fault::kLate;
      if (name == row.name || (name == "all" && is_in_all)) {
        faults.insert(row.fault);
      }
    }
  }
  return faults;
}

Result<CrashPoint> ParseCrashPoint(const std::string& word, const std::string& name,
                                   std::uint32_t mark) {
  const std::size_t colon = word.find(':');
  const auto number = static_cast<std::uint32_t>(
      terminal::ParseNumber(word.substr(0, colon), kMaxCallNumber).value_or(0));
  const FaultRow* const row = FindFault(word.substr(colon + 1));
  if (number == 0 || row == nullptr) {
    return Status::Usage(text::Quote(word) +
                         " is not a crash point; name a call's number and a fault, as in 1:before "
                         "or 2:after. The faults are " +
                         FaultNames());
  }
  return CrashPoint{row->fault, row->kinds.front(), number, MaskLongNumbers(name), number, mark};
}

CrashPlan PlanCrashPoints(const CrashRun& first, const CrashRun& second,
                          const std::set<Fault>& faults, bool all_calls) {
  const auto baseline = std::make_shared<Baseline>();
  baseline->names = CallNames(MaskedNamesOf(first), MaskedNamesOf(second));
  baseline->ended_leases = std::max(first.ended_leases(), second.ended_leases());
  CrashPlan plan;
  std::map<Fault, std::vector<std::pair<int, CrashPoint>>> candidates;  // With the call's index.
  std::map<std::pair<std::uint32_t, std::string>, std::uint32_t> occurrences;  // By mark and name.
  std::map<std::tuple<Fault, std::uint32_t, std::string>, int> points_of_name;
  for (int index = 0; index < first.calls_size(); ++index) {
    const CallRecord& call = first.calls(index);
    baseline->has_failed_write |= call.kind() == crashtest::WRITE && call.has_failed();
    if (call.number() == 0 || (first.marks() > 0 && call.mark() == 0)) {
      continue;
    }
    const std::string name = baseline->names.StableName(call.name());
    const std::uint32_t occurrence = ++occurrences[{call.mark(), name}];
    for (const Fault fault : faults) {
      if (!AppliesTo(fault, call)) {
        continue;
      }
      // Only the first keep-alive of each lease has a number, and each of them is a point.
      if (all_calls || call.kind() == crashtest::KEEP_ALIVE ||
          ++points_of_name[{fault, call.mark(), name}] <= kPointsOfAName) {
        candidates[fault].push_back(
            {index, {fault, call.kind(), call.number(), name, occurrence, call.mark(), baseline}});
      } else {
        ++plan.repeated;
      }
    }
  }
  std::map<std::pair<int, Fault>, CrashPoint> chosen;
  for (const Fault fault : faults) {
    const auto& all = candidates[fault];
    const std::size_t count = std::min(all.size(), kMaxPointsOfAFault);
    for (std::size_t i = 0; i < count; ++i) {
      const auto& [index, point] = all[i * (all.size() - 1) / std::max<std::size_t>(count - 1, 1)];
      chosen[{index, fault}] = point;
    }
    plan.possible += all.size();
    if (all.empty()) {
      plan.not_applicable.insert(fault);
    }
  }
  for (const auto& [order, point] : chosen) {
    plan.points.push_back(point);
  }
  return plan;
}

}  // namespace cairn::cli
