#include "core/replica/transfer/block_fetcher.h"

#include <algorithm>
#include <utility>

#include "base/common/limits.h"
#include "core/replica/transfer/rules.h"

namespace cairn::replica {
namespace {

/// Returns the blocks up to `last` that fit into one message: a hole is filled from its upper end.
std::vector<BlockPtr> BlocksEndingAt(const paxos::Log& log, Slot last, std::size_t max_blocks) {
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

BlockFetcher::BlockFetcher(Core& core, const Disks& disks, const RecoveredState& recovered,
                           std::function<void()> on_overruled)
    : core_(core),
      disks_(disks),
      on_overruled_(std::move(on_overruled)),
      catch_up_(core.options.catch_up_blocks, core.options.timing.election),
      last_decided_(recovered.head.decided),
      decided_at_(core.now),
      restored_at_(core.now),
      repair_(recovered.holes) {}

void BlockFetcher::Poll(bool is_continuing) {
  catch_up_.OnIdle(core_.now);
  LearnInOrder();  // Batches may have waited for a block that arrived another way.
  const Slot decided = core_.log().decided();
  if (decided != last_decided_) {
    last_decided_ = decided;
    decided_at_ = core_.now;
  }
  awaits_apply_ = false;
  if (core_.leader || !disks_.MayStoreBlock()) {
    catch_up_.Stop();
    FetchFromPeersAhead();
    return;
  }
  if (decided - core_.machine->applied() > core_.options.recent_blocks ||
      !disks_.backpressure().MayAccept()) {
    awaits_apply_ = true;  // Apply the blocks that have arrived first.
    return;
  }
  RequestMissingBlocks(is_continuing);
}

void BlockFetcher::OnApplied() {
  const Slot applied = core_.machine->applied();
  if (awaits_apply_ && !core_.leader &&
      core_.log().decided() - applied <= core_.options.recent_blocks &&
      disks_.backpressure().MayAccept()) {
    awaits_apply_ = false;
    RequestMissingBlocks(true);
  }
}

Micros BlockFetcher::ResponseTimeout() const {
  return core_.QuorumRttAtLeast(2 * core_.options.timing.heartbeat);
}

bool BlockFetcher::IsFarBehind(Slot decided) const {
  return decided > core_.log().decided() + core_.options.recent_blocks / 2;
}

bool BlockFetcher::IsStuck() const {
  const Micros since = std::max(decided_at_, behind_since_.value_or(core_.now));
  return core_.now >
         arrivals_.TimeoutStart(ArrivalTracker::kAnyPeer, since) + 2 * core_.ElectionTimeout();
}

bool BlockFetcher::AwaitsLeader() const {
  return core_.now < leader_deadline_ && core_.log().decided() < requested_slot_ && !IsStuck();
}

bool BlockFetcher::MaySendBehind(NodeId leader) const {
  const paxos::Heartbeat* const last = core_.election.Last(leader);
  // The last Behind's answer may be queued behind earlier blocks. If it is lost, a fetch follows.
  const bool is_repeated = requested_slot_ == core_.log().decided() + 1;
  const bool fetches = (behind_since_ && (catch_up_.busy() || is_repeated)) ||
                       (last != nullptr && IsFarBehind(last->decided));
  return !catch_up_.IsArriving(arrivals_, core_.now) &&
         (!fetches || !disks_.MayStoreBlock() || IsStuck());
}

void BlockFetcher::OnBehindSent() {
  leader_deadline_ = core_.now + ResponseTimeout();
  requested_slot_ = core_.log().decided() + 1;
  in_sync_ = true;  // The leader's next blocks should extend the log.
}

void BlockFetcher::RequestMissingBlocks(bool is_continuing) {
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
  const bool stalled = core_.now - since > ResponseTimeout();
  const NodeId leader =
      core_.LeaderHint() != 0 ? core_.LeaderHint() : core_.acceptor.promised().node;
  // While the previous leader's blocks still arrive, the new leader is about to send its log.
  const bool is_handover =
      !is_continuing && !catch_up_.busy() && IsArrivingAfter(core_.acceptor.accepted().node, since);
  // The answer to a Behind may span several messages, and a slow message is noticed late.
  const bool has_asked = core_.now < leader_deadline_ && !IsStuck();
  const bool is_in_flight =
      in_sync_ && (is_handover || has_asked || IsArrivingAfter(leader, since));
  // Fetches never reach the tip of a growing chain, so a Behind closes a gap that stops shrinking.
  const bool continues =
      is_continuing && (core_.LeaderHint() == 0 || end - decided < gap_at_start_);
  if (!sources.empty() && !is_in_flight &&
      (continues || IsFarBehind(end) || stalled || catch_up_.busy())) {
    gap_at_start_ = catch_up_.busy() ? gap_at_start_ : end - decided;
    catch_up_.SetTimeout(core_.ElectionTimeout());
    for (const CatchUp::FetchRequest& request :
         catch_up_.MakeRequests(decided, sources, core_.now, arrivals_)) {
      core_.Send(request.to, request.fetch);
    }
  }
}

void BlockFetcher::FetchFromPeersAhead() {
  if (!core_.leader || !core_.IsFormed() || core_.MaxPeerDecided() <= core_.log().decided()) {
    return;
  }
  // A new leader is about to decide the blocks that it has adopted, so it need not fetch them.
  const bool is_deciding = core_.now < decided_at_ + core_.ElectionTimeout();
  const Slot reached = is_deciding ? core_.log().tip() : core_.log().decided();
  for (const NodeId node : core_.election.peers()) {
    if (core_.election.Linked(node, core_.now) && core_.election.Last(node)->decided > reached) {
      FetchForCandidate(node);
    }
  }
}

void BlockFetcher::FetchForCandidate(NodeId node) {
  if (core_.now >= candidate_deadline_ && !IsArrivingAfter(node, candidate_deadline_)) {
    candidate_deadline_ = core_.now + core_.QuorumRttAtLeast(core_.options.timing.heartbeat);
    const Slot decided = core_.log().decided();
    core_.Send(node, paxos::Fetch{decided + 1, decided + core_.options.catch_up_blocks});
  }
}

void BlockFetcher::RequestLostBlocks() {
  if (repair_.complete() || core_.now < repair_deadline_ ||
      IsArrivingAfter(repair_peer_, repair_deadline_) || disks_.IsExhausted()) {
    return;
  }
  const Repair::Range range = repair_.NextRange();
  // Choose peers round-robin, so that a useless peer is not asked twice in a row.
  NodeId chosen = 0;
  for (const NodeId node : core_.election.peers()) {
    const bool is_eligible = core_.election.Linked(node, core_.now) &&
                             core_.election.Last(node)->tip >= range.last &&
                             core_.election.Last(node)->base <= range.last;
    if (is_eligible && (chosen == 0 || (chosen <= repair_peer_ && node > repair_peer_))) {
      chosen = node;
    }
  }
  if (chosen != 0) {
    repair_peer_ = chosen;
    repair_deadline_ = core_.now + core_.ElectionTimeout();
    core_.Send(chosen, paxos::Fetch{range.first, range.last, true});
  }
}

void BlockFetcher::OnFetch(NodeId from, const paxos::Fetch& fetch) {
  const paxos::Log& log = core_.log();
  // An unlinked peer's last heartbeat may be from an earlier process run with an older release.
  const paxos::Heartbeat* const heartbeat =
      core_.election.Linked(from, core_.now) ? core_.election.Last(from) : nullptr;
  const auto answer =
      AnswerToFetch(from, fetch, heartbeat != nullptr ? heartbeat->speaks : kNewestVersion,
                    core_.base, {{}, {}, log.tip(), log.decided()});
  if (const auto* base = std::get_if<Base>(&answer)) {
    core_.Send(from, *base);
  } else if (const auto* serve = std::get_if<ServeBlocks>(&answer)) {
    Serve(*serve);
  }
}

void BlockFetcher::Serve(const ServeBlocks& serve) {
  const paxos::Log& log = core_.log();
  if (serve.from >= log.first()) {
    const std::size_t max_blocks =
        std::min(core_.options.catch_up_blocks, serve.last - serve.from + 1);
    core_.Send(serve.to, paxos::Blocks{serve.by_hash ? BlocksEndingAt(log, serve.last, max_blocks)
                                                     : log.DecidedFrom(serve.from, max_blocks,
                                                                       kMaxCatchUpBytes),
                                       serve.decided, serve.by_hash});
  } else if (serve.by_hash && serve.last > core_.machine->applied()) {
    // A hole is filled from its upper end, and this block may not be on the disk yet.
    core_.Send(serve.to, paxos::Blocks{{log.At(serve.last)}, serve.decided, serve.by_hash});
  } else {
    core_.effects.serve.push_back(serve);
  }
}

bool BlockFetcher::OnBlocks(NodeId from, const paxos::Blocks& blocks) {
  if (disks_.IsExhausted()) {
    return false;  // The blocks were requested before the disk filled up.
  }
  if (const std::vector<BlockPtr> fitting = repair_.FillHoles(blocks.blocks); !fitting.empty()) {
    fetched_[from] += fitting.size();
    restored_blocks_ += fitting.size();
    restored_at_ = core_.now;
    repaired_.insert(repaired_.end(), fitting.begin(), fitting.end());
    repair_deadline_ = 0;
    RequestLostBlocks();
  }
  if (blocks.by_hash || !disks_.MayStoreBlock()) {
    return false;
  }
  in_sync_ = in_sync_ && from != core_.LeaderHint();  // The slow message was not an Accept.
  const Slot before = core_.log().decided();
  if (catch_up_.OnBlocks(from, blocks.blocks, core_.now)) {
    fetched_[from] += blocks.blocks.size();
  } else {
    Learn(blocks.blocks);
  }
  LearnInOrder();
  if (core_.log().decided() == before) {
    return false;
  }
  Poll(true);
  candidate_deadline_ = 0;
  return true;
}

void BlockFetcher::LearnInOrder() {
  while (!disks_.IsExhausted()) {  // The disk may have filled up since the request.
    const std::vector<BlockPtr> next = catch_up_.TakeNext(core_.log().decided());
    if (next.empty()) {
      return;
    }
    Learn(next);
  }
}

void BlockFetcher::Learn(const std::vector<BlockPtr>& blocks) {
  // A batch may have waited for its parent. If it does not fit the log, it is requested again.
  if (!core_.acceptor.Contradicts(blocks) && core_.acceptor.Learn(blocks)) {
    on_overruled_();  // R5: the others have decided different blocks.
  }
}

}  // namespace cairn::replica
