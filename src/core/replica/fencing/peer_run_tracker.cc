#include "core/replica/fencing/peer_run_tracker.h"

#include <algorithm>
#include <utility>

namespace cairn::replica {
namespace {

/// Directories are rarely lost, so only hostile messages exceed this limit.
constexpr std::size_t kMaxTrackedIncarnations = 64;
/// Per incarnation. The least recently accepted run is evicted first.
constexpr std::size_t kMaxTrackedRuns = 8;
/// A run that gains more commits than this between two messages has made a jump.
constexpr std::uint64_t kMaxPlausibleGain = 4096;
/// Messages in a row that must agree on a jump before it is trusted.
constexpr int kJumpConfirmations = 3;
/// A commit count was false if its run continues for this long without reaching it. Delayed
/// messages of an ended run, which also report lower counts, arrive sooner.
constexpr Micros kContradictionTimeout = 10 * kSecond;
constexpr Micros kMaxMessageGap = kSecond;  // After a longer silence, the run may have ended.

}  // namespace

bool IndicatesStaleDisk(const SeenStamp& seen, Incarnation incarnation, const Stamp& start_stamp) {
  return seen.incarnation == incarnation && seen.run_id != 0 && seen.run_id != start_stamp.run_id &&
         seen.commits > start_stamp.commits_at_start &&
         (seen.suspect_run_id == 0 || seen.suspect_run_id == start_stamp.run_id);
}

PeerRunTracker::Verdict PeerRunTracker::OnMessage(NodeId from, Incarnation incarnation,
                                                  const Stamp& stamp, Micros now) {
  if (stamp.run_id == 0) {
    return Verdict::kAccepted;
  }
  if (histories_.size() >= kMaxTrackedIncarnations && !histories_.contains({from, incarnation})) {
    std::erase_if(histories_, [&](const auto& entry) {
      return last_incarnation_.at(entry.first.first) != entry.first.second;
    });
  }
  last_incarnation_[from] = incarnation;
  RunHistory& history = histories_[{from, incarnation}];
  Run& run = FindOrAdd(&history, stamp);
  RecordStamp(&run, stamp, now);
  if (run.accepted_at == 0) {  // Only a run that was never accepted can become a suspect.
    const Run* const best = FindMostCommits(history, stamp.run_id);
    run.is_suspect = best != nullptr && best->stamp.commits > stamp.commits_at_start;
  }
  if (run.is_suspect) {
    history.suspect_run_id = stamp.run_id;
    return Verdict::kSuspect;
  }
  if (FindActive(history, stamp.run_id, now) != nullptr) {
    return Verdict::kDuplicate;
  }
  run.accepted_at = now;
  return Verdict::kAccepted;
}

PeerRunTracker::Run& PeerRunTracker::FindOrAdd(RunHistory* history, const Stamp& stamp) {
  std::vector<Run>& runs = history->runs;
  const auto known =
      std::ranges::find_if(runs, [&](const Run& run) { return run.stamp.run_id == stamp.run_id; });
  if (known != runs.end()) {
    return *known;
  }
  if (runs.size() >= kMaxTrackedRuns) {
    runs.erase(std::ranges::min_element(
        runs, {}, [](const Run& run) { return std::pair(run.accepted_at, run.stamp.commits); }));
  }
  runs.push_back({.stamp = {stamp.run_id, stamp.commits_at_start, stamp.commits_at_start}});
  return runs.back();
}

void PeerRunTracker::RecordStamp(Run* run, const Stamp& stamp, Micros now) {
  if (!run->is_confirmed && stamp.commits_at_start != run->stamp.commits_at_start) {
    *run = {.stamp = {stamp.run_id, stamp.commits_at_start,
                      stamp.commits_at_start}};  // one of the messages was wrong
  }
  const bool is_later_message = run->last_message_at != 0 && run->last_message_at != now;
  run->is_confirmed = run->is_confirmed || is_later_message;
  if (now - run->last_message_at > kMaxMessageGap) {
    run->contradicted_at = 0;  // The run may have ended, and this message may be a delayed one.
  }
  run->last_message_at = now;
  if (stamp.commits <= run->stamp.commits + kMaxPlausibleGain) {
    run->jump = {};
    RecordCommits(run, stamp.commits, now);
  } else if (run->jump.confirmations == 0 ||
             is_later_message) {  // The messages of one frame share one stamp.
    RecordJump(run, stamp.commits);
  }
}

void PeerRunTracker::SetCommits(Run* run, std::uint64_t commits) {
  run->stamp.commits = commits;
  run->max_reported = 0;
  run->contradicted_at = 0;
}

void PeerRunTracker::RecordCommits(Run* run, std::uint64_t commits, Micros now) {
  run->max_reported = std::max(run->max_reported, commits);
  if (commits < run->stamp.commits && run->contradicted_at == 0) {
    run->contradicted_at = now;
  }
  const bool was_false =
      run->max_reported < run->stamp.commits && now - run->contradicted_at > kContradictionTimeout;
  if (commits > run->stamp.commits || was_false) {
    SetCommits(run, run->max_reported);
  }
}

void PeerRunTracker::RecordJump(Run* run, std::uint64_t commits) {
  const std::uint64_t low = std::min(run->jump.commits, commits);
  const std::uint64_t high = std::max(run->jump.commits, commits);
  const bool agrees = run->jump.confirmations > 0 && high - low <= kMaxPlausibleGain;
  run->jump = {.commits = commits, .confirmations = agrees ? run->jump.confirmations + 1 : 1};
  if (run->jump.confirmations == kJumpConfirmations) {
    SetCommits(run, low);
    run->jump = {};
  }
}

const PeerRunTracker::Run* PeerRunTracker::FindMostCommits(const RunHistory& history,
                                                           std::uint64_t excluded_run_id) {
  const Run* best = nullptr;
  for (const Run& run : history.runs) {
    const bool counts = run.is_confirmed && run.accepted_at != 0;
    if (counts && run.stamp.run_id != excluded_run_id &&
        (best == nullptr || run.stamp.commits > best->stamp.commits)) {
      best = &run;
    }
  }
  return best;
}

const PeerRunTracker::Run* PeerRunTracker::FindActive(const RunHistory& history,
                                                      std::uint64_t excluded_run_id,
                                                      Micros now) const {
  const auto active = std::ranges::find_if(history.runs, [&](const Run& run) {
    return run.stamp.run_id != excluded_run_id && run.is_confirmed && run.accepted_at != 0 &&
           now - run.accepted_at <= timeout_;
  });
  return active == history.runs.end() ? nullptr : &*active;
}

SeenStamp PeerRunTracker::SeenStampOf(NodeId node) const {
  const auto latest = last_incarnation_.find(node);
  if (latest == last_incarnation_.end()) {
    return {};
  }
  const RunHistory& history = histories_.at({node, latest->second});
  const Run* const best = FindMostCommits(history, history.suspect_run_id);
  return best == nullptr ? SeenStamp{}
                         : SeenStamp{latest->second, history.suspect_run_id, best->stamp.run_id,
                                     best->stamp.commits};
}

SeenStamp PeerRunTracker::SeenStampForRun(NodeId node, Incarnation incarnation,
                                          const Stamp& stamp) const {
  const auto known = histories_.find({node, incarnation});
  if (known == histories_.end()) {
    return {};
  }
  const std::vector<Run>& runs = known->second.runs;
  const auto run =
      std::ranges::find_if(runs, [&](const Run& l) { return l.stamp.run_id == stamp.run_id; });
  if (run != runs.end() && !run->is_suspect) {
    return {};
  }
  const Run* const best = FindMostCommits(known->second, stamp.run_id);
  return best == nullptr || best->stamp.commits <= stamp.commits_at_start
             ? SeenStamp{}
             : SeenStamp{incarnation, stamp.run_id, best->stamp.run_id, best->stamp.commits};
}

std::uint64_t PeerRunTracker::ActiveRunId(NodeId node, Incarnation incarnation, Micros now) const {
  const auto known = histories_.find({node, incarnation});
  const Run* const active = known == histories_.end() ? nullptr : FindActive(known->second, 0, now);
  return active == nullptr ? 0 : active->stamp.run_id;
}

}  // namespace cairn::replica
