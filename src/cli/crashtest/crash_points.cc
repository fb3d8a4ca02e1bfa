#include "cli/crashtest/crash_points.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <sstream>
#include <utility>

#include "base/text/lines.h"
#include "base/text/text.h"
#include "cli/terminal/command_line.h"

namespace cairn::cli {
namespace {

using api::CallKind;

constexpr std::size_t kMaxPointsOfAFault = 100;
constexpr std::uint64_t kMaxCallNumber = 1'000'000;
/// A loop that polls an unchanged store gets only this many points.
constexpr int kMaxEqualReads = 2;

constexpr std::array kFaultRows = {
    FaultRow{Fault::kBefore, "before", CallKind::kWrite, false, "request lost", "write",
             "The node crashed before it committed the write, and restarted."},
    FaultRow{Fault::kAfter, "after", CallKind::kWrite, false, "applied, reply lost", "write",
             "The node applied the write, crashed before the reply, and restarted."},
    FaultRow{Fault::kKill, "kill", CallKind::kWrite, true, "applied, command killed", "write",
             "The write was applied. Before the reply the command got SIGKILL, lost its leases, "
             "and ran again."},
    FaultRow{Fault::kLease, "lease", CallKind::kWrite, true, "held until the leases expire",
             "write while a lease exists",
             "The write and the keep-alives were delayed until the leases had expired. Other "
             "calls went on."},
    FaultRow{Fault::kWatch, "watch", CallKind::kWrite, false, "watches broken",
             "write while a watch is open",
             "All watches broke before the write, and could resume only after it."},
    FaultRow{Fault::kCompact, "compact", CallKind::kWrite, true,
             "watches broken, history compacted", "write while a watch is open",
             "All watches broke before the write, and the history was compacted before they "
             "could resume."},
    FaultRow{Fault::kLateWatch, "late-watch", CallKind::kWatch, false, "starts late", "watch",
             "The watch started late, while other calls went on."},
    FaultRow{Fault::kOutage, "outage", CallKind::kRead, true, "cluster unavailable", "read",
             "From this read on, all calls failed as unavailable for up to 6 s."},
    FaultRow{Fault::kStale, "stale", CallKind::kRead, false, "stale result",
             "serializable read after a write",
             "The serializable read saw the state from before the last write, as at a follower "
             "that lags."},
};

const FaultRow* FindFault(std::string_view name) {
  const auto* const row = std::ranges::find(kFaultRows, name, &FaultRow::name);
  return row == kFaultRows.end() ? nullptr : row;
}

std::string FaultNames() { return text::JoinWords(NamesOf(EveryFault())); }

bool AppliesTo(Fault fault, const LoggedCall& call) {
  const bool needs_watch = fault == Fault::kWatch || fault == Fault::kCompact;
  return call.kind == RowOf(fault).kind && (!needs_watch || call.has_watch) &&
         (fault != Fault::kLease || call.shortest_lease != 0) &&
         (fault != Fault::kStale || call.may_be_stale);
}

}  // namespace

std::set<Fault> EveryFault() {
  std::set<Fault> faults;
  std::ranges::transform(kFaultRows, std::inserter(faults, faults.end()), &FaultRow::fault);
  return faults;
}

std::vector<std::string> NamesOf(const std::set<Fault>& faults) {
  std::vector<std::string> names;
  std::ranges::transform(faults, std::back_inserter(names),
                         [](Fault fault) { return RowOf(fault).name; });
  return names;
}

const FaultRow& RowOf(Fault fault) { return kFaultRows.at(static_cast<std::size_t>(fault)); }

std::string NameOf(CallKind kind) {
  return std::array{"write", "read", "watch", ""}.at(static_cast<std::size_t>(kind));
}

Result<std::set<Fault>> ParseFaults(const std::string& list, bool has_check) {
  std::set<Fault> faults;
  std::istringstream words(list + ",");
  for (std::string word; std::getline(words, word, ',');) {
    const std::string name = text::Lower(text::Trim(word));
    if (name != "all" && FindFault(name) == nullptr) {
      return Status::Usage("there is no fault " + text::Quote(word) +
                           "; --faults takes all, or a comma-separated list of " + FaultNames());
    }
    for (const FaultRow& row : kFaultRows) {
      if (name == row.name || (name == "all" && (has_check || row.fault != Fault::kKill))) {
        faults.insert(row.fault);
      }
    }
  }
  return faults;
}

Result<CrashPoint> ParseCrashPoint(const std::string& word, const std::string& identity) {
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
  return CrashPoint{row->fault, number, api::IdentityOf(identity), number};
}

CrashPlan PlanCrashPoints(const std::vector<LoggedCall>& calls, bool has_marks,
                          const std::set<Fault>& faults) {
  std::map<Fault, std::vector<std::size_t>> candidates;  // Indexes into `calls`.
  std::vector<std::uint32_t> occurrences;
  std::map<std::pair<CallKind, std::string>, std::uint32_t> counts;
  std::map<std::pair<std::string, Revision>, int> equal_reads;
  const auto first_run = std::make_shared<FirstRun>();
  first_run->has_marks = has_marks;
  for (const LoggedCall& call : calls) {
    first_run->identities.insert(api::IdentityOf(call.name));
    first_run->has_failed_write |= call.kind == CallKind::kWrite && call.has_failed;
    occurrences.push_back(++counts[{call.kind, api::IdentityOf(call.name)}]);
    if (!call.touches_prefix || (has_marks && !call.is_marked) ||
        (call.kind == CallKind::kRead &&
         ++equal_reads[{call.name + call.detail, call.revision}] > kMaxEqualReads)) {
      continue;
    }
    for (const Fault fault : faults) {
      if (AppliesTo(fault, call)) {
        candidates[fault].push_back(occurrences.size() - 1);
      }
    }
  }
  CrashPlan plan;
  std::set<std::pair<std::size_t, Fault>> chosen;
  for (const Fault fault : faults) {
    const std::vector<std::size_t>& all = candidates[fault];
    const std::size_t count = std::min(all.size(), kMaxPointsOfAFault);
    for (std::size_t i = 0; i < count; ++i) {
      chosen.emplace(all[i * (all.size() - 1) / std::max<std::size_t>(count - 1, 1)], fault);
    }
    plan.possible += all.size();
    if (all.empty()) {
      plan.not_applicable.insert(fault);
    }
  }
  for (const auto& [index, fault] : chosen) {
    const LoggedCall& call = calls[index];
    plan.points.push_back({fault, call.number, api::IdentityOf(call.name), occurrences[index],
                           call.shortest_lease, first_run});
  }
  return plan;
}

}  // namespace cairn::cli
