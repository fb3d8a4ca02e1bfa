#include "core/replica/transfer/learner.h"

#include <algorithm>
#include <utility>

#include "base/common/limits.h"
#include "core/replica/transfer/rules.h"

namespace cairn::replica {
namespace {

/// Returns the blocks up to `last` that fit into one message: a hole is filled from its upper end.
std::vector<BlockPtr> UpperEnd(const paxos::Log& log, Slot last, std::size_t max_blocks) {
  Slot first = last;
  std::size_t bytes = log.At(last)->encoded.size();
  for (; last - first + 1 < max_blocks; --first) {
    if (bytes += log.At(first - 1)->encoded.size(); bytes > kMaxCatchUpBytes) {
      break;
    }
  }
  return log.Part(first, last, max_blocks, kMaxCatchUpBytes);
}

}  // namespace

Learner::Learner(Core& core, const Disks& disks, const Recovered& recovered,
                 std::function<void()> on_overruled)
    : core_(core),
      disks_(disks),
      on_overruled_(std::move(on_overruled)),
      catch_up_(core.options.catch_up_blocks, core.options.timing.election),
      last_decided_(recovered.head.decided),
      decided_at_(core.now),
      restored_at_(core.now),
      repair_(recovered.holes) {}

void Learner::Run(bool goes_on) {
  catch_up_.OnIdle(core_.now);
  LearnInOrder();  // Batches may have waited for a block that arrived another way.
  const Slot decided = core_.log().decided();
  if (decided != last_decided_) {
    last_decided_ = decided;
    decided_at_ = core_.now;
  }
  waits_ = false;
  if (core_.leader || !disks_.MayTake()) {
    catch_up_.Stop();
    AskWhoIsAhead();
    return;
  }
  if (decided - core_.machine->applied() > core_.options.recent_blocks ||
      !disks_.backpressure().MayAccept()) {
    waits_ = true;  // Apply the blocks that have arrived first.
    return;
  }
  AskForMore(goes_on);
}

void Learner::OnApplied() {
  const Slot applied = core_.machine->applied();
  if (waits_ && !core_.leader && core_.log().decided() - applied <= core_.options.recent_blocks &&
      disks_.backpressure().MayAccept()) {
    waits_ = false;
    AskForMore(true);
  }
}

Micros Learner::AnswerTime() const { return core_.AtLeast(2 * core_.options.timing.heartbeat); }

bool Learner::IsFarBehind(Slot decided) const {
  return decided > core_.log().decided() + core_.options.recent_blocks / 2;
}

bool Learner::IsStuck() const {
  const Micros since = std::max(decided_at_, behind_since_.value_or(core_.now));
  return core_.now > arrivals_.Since(Arrivals::kAnyPeer, since) + 2 * core_.ElectionTime();
}

bool Learner::AwaitsLeader() const {
  return core_.now < leader_deadline_ && core_.log().decided() < asked_leader_for_ && !IsStuck();
}

bool Learner::MaySendBehind(NodeId leader) const {
  const paxos::Heartbeat* const last = core_.election.Last(leader);
  // The last Behind's answer may be queued behind earlier blocks. If it is lost, a fetch follows.
  const bool is_repeated = asked_leader_for_ == core_.log().decided() + 1;
  const bool fetches = (behind_since_ && (catch_up_.busy() || is_repeated)) ||
                       (last != nullptr && IsFarBehind(last->decided));
  return !catch_up_.IsArriving(arrivals_, core_.now) &&
         (!fetches || !disks_.MayTake() || IsStuck());
}

void Learner::OnBehindSent() {
  leader_deadline_ = core_.now + AnswerTime();
  asked_leader_for_ = core_.log().decided() + 1;
  in_step_ = true;  // The leader's next blocks should extend the log.
}

void Learner::AskForMore(bool goes_on) {
  const Slot decided = core_.log().decided();
  std::vector<CatchUp::Source> sources;
  Slot end = decided;
  for (const NodeId node : core_.election.peers()) {
    if (!core_.election.Linked(node, core_.now) || core_.election.Last(node)->decided <= decided) {
      continue;
    }
    const paxos::Heartbeat& last = *core_.election.Last(node);
    if (last.base > decided + 1) {
      continue;  // The peer has pruned the next block (installer.h).
    }
    sources.push_back({node, last.decided, last.leading});
    end = std::max(end, last.decided);
  }
  behind_since_ = sources.empty() ? std::nullopt : std::optional(behind_since_.value_or(core_.now));
  const Micros since = std::max(decided_at_, behind_since_.value_or(0));
  const bool stalled = core_.now - since > AnswerTime();
  const NodeId leader =
      core_.LeaderHint() != 0 ? core_.LeaderHint() : core_.acceptor.promised().node;
  // While the previous leader's blocks still arrive, the new leader is about to send its log.
  const bool is_handover =
      !goes_on && !catch_up_.busy() && IsArrivingAfter(core_.acceptor.accepted().node, since);
  // The answer to a Behind may span several messages, and a slow message is noticed late.
  const bool has_asked = core_.now < leader_deadline_ && !IsStuck();
  const bool is_under_way =
      in_step_ && (is_handover || has_asked || IsArrivingAfter(leader, since));
  // Fetches never reach the tip of a growing chain, so a Behind closes a gap that stops shrinking.
  const bool continues = goes_on && (core_.LeaderHint() == 0 || end - decided < gap_at_start_);
  if (!sources.empty() && !is_under_way &&
      (continues || IsFarBehind(end) || stalled || catch_up_.busy())) {
    gap_at_start_ = catch_up_.busy() ? gap_at_start_ : end - decided;
    catch_up_.BePatient(core_.ElectionTime());
    for (const CatchUp::Question& question :
         catch_up_.Ask(decided, sources, core_.now, arrivals_)) {
      core_.Send(question.to, question.fetch);
    }
  }
}

void Learner::AskWhoIsAhead() {
  if (!core_.leader || !core_.Formed() || core_.GoalSlot() <= core_.log().decided()) {
    return;
  }
  for (const NodeId node : core_.Forgetful()) {
    if (core_.election.Last(node)->decided > core_.log().decided()) {
      FetchForCandidate(node);
    }
  }
}

void Learner::FetchForCandidate(NodeId node) {
  if (core_.now >= fetch_until_ && !IsArrivingAfter(node, fetch_until_)) {
    fetch_until_ = core_.now + core_.AtLeast(core_.options.timing.heartbeat);
    const Slot decided = core_.log().decided();
    core_.Send(node, paxos::Fetch{decided + 1, decided + core_.options.catch_up_blocks});
  }
}

void Learner::AskForRepair() {
  if (repair_.whole() || core_.now < repair_until_ ||
      IsArrivingAfter(repair_asked_, repair_until_) || disks_.HasNone()) {
    return;
  }
  const Repair::Range range = repair_.Next();
  // Choose peers round-robin, so that a useless peer is not asked twice in a row.
  NodeId chosen = 0;
  for (const NodeId node : core_.election.peers()) {
    const bool able = core_.election.Linked(node, core_.now) &&
                      core_.election.Last(node)->tip >= range.last &&
                      core_.election.Last(node)->base <= range.last;
    if (able && (chosen == 0 || (chosen <= repair_asked_ && node > repair_asked_))) {
      chosen = node;
    }
  }
  if (chosen != 0) {
    repair_asked_ = chosen;
    repair_until_ = core_.now + core_.ElectionTime();
    core_.Send(chosen, paxos::Fetch{range.first, range.last, true});
  }
}

void Learner::OnFetch(NodeId from, const paxos::Fetch& fetch) {
  const paxos::Log& log = core_.log();
  // An unlinked peer's last heartbeat may be from an earlier process run with an older release.
  const paxos::Heartbeat* const beat =
      core_.election.Linked(from, core_.now) ? core_.election.Last(from) : nullptr;
  const auto answer = AnswerToFetch(from, fetch, beat != nullptr ? beat->speaks : kNewestVersion,
                                    core_.base, {{}, {}, log.tip(), log.decided()});
  if (const auto* base = std::get_if<Base>(&answer)) {
    core_.Send(from, *base);
  } else if (const auto* serve = std::get_if<ServeBlocks>(&answer)) {
    Serve(*serve);
  }
}

void Learner::Serve(const ServeBlocks& serve) {
  const paxos::Log& log = core_.log();
  if (serve.from >= log.first()) {
    const std::size_t most = std::min(core_.options.catch_up_blocks, serve.last - serve.from + 1);
    core_.Send(serve.to,
               paxos::Blocks{serve.by_hash ? UpperEnd(log, serve.last, most)
                                           : log.DecidedFrom(serve.from, most, kMaxCatchUpBytes),
                             serve.decided, serve.by_hash});
  } else if (serve.by_hash && serve.last > core_.machine->applied()) {
    // A hole is filled from its upper end, and this block may not be on the disk yet.
    core_.Send(serve.to, paxos::Blocks{{log.At(serve.last)}, serve.decided, serve.by_hash});
  } else {
    core_.effects.serve.push_back(serve);
  }
}

bool Learner::OnBlocks(NodeId from, const paxos::Blocks& blocks) {
  if (disks_.HasNone()) {
    return false;  // The blocks were requested before the disk filled up.
  }
  if (const std::vector<BlockPtr> fitting = repair_.Take(blocks.blocks); !fitting.empty()) {
    fetched_[from] += fitting.size();
    restored_ += fitting.size();
    restored_at_ = core_.now;
    repaired_.insert(repaired_.end(), fitting.begin(), fitting.end());
    repair_until_ = 0;
    AskForRepair();
  }
  if (blocks.by_hash || !disks_.MayTake()) {
    return false;
  }
  in_step_ = in_step_ && from != core_.LeaderHint();  // The slow message was not an Accept.
  const Slot before = core_.log().decided();
  if (catch_up_.Take(from, blocks.blocks, core_.now)) {
    fetched_[from] += blocks.blocks.size();
  } else {
    Learn(blocks.blocks);
  }
  LearnInOrder();
  if (core_.log().decided() == before) {
    return false;
  }
  Run(true);
  fetch_until_ = 0;
  return true;
}

void Learner::LearnInOrder() {
  while (!disks_.HasNone()) {  // The disk may have filled up since the request.
    const std::vector<BlockPtr> next = catch_up_.Next(core_.log().decided());
    if (next.empty()) {
      return;
    }
    Learn(next);
  }
}

void Learner::Learn(const std::vector<BlockPtr>& blocks) {
  // A batch may have waited for its parent. If it does not fit the log, it is requested again.
  if (!core_.acceptor.Contradicts(blocks) && core_.acceptor.Learn(blocks)) {
    on_overruled_();  // R5: the others have decided different blocks.
  }
}

}  // namespace cairn::replica
