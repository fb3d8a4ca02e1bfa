// The Replica methods that seal blocks, announce decisions, confirm reads by a quorum (R9), and
// apply decided blocks.

#include <utility>

#include "base/common/check.h"
#include "base/common/limits.h"
#include "core/chain/block_format.h"
#include "core/replica/replica.h"
#include "core/replica/upgrade.h"

namespace cairn::replica {
namespace {

/// A nearby client that waits for each answer sends its next write sooner.
constexpr Micros kWritePause = 1'000;

}  // namespace

BlockPtr Replica::Seal(std::vector<Request> requests) {
  const paxos::Log& log = core_.log();
  BlockPtr block =
      chain::Seal(log.tip() + 1, log.tip_hash(), core_.BlockTime(), std::move(requests));
  core_.last_block_at = core_.now;
  return block;
}

bool Replica::MaySeal() const {
  const paxos::Log& log = core_.log();
  // During a commit, requests collect for one larger block, which could not be decided any sooner.
  // Writes wait until a change of users is applied, because they are fenced by the applied users.
  return core_.leader && !writing_since_ && !handover_.active() && !changes_.IsPausingWrites() &&
         core_.IsFormed() && requests_.HasQueuedWrites() && disks_.MayLead() &&
         log.tip() - log.decided() < core_.options.max_slots_in_flight &&
         !core_.machine->paused() && backpressure().MaySeal() &&
         NextBlockHasVersion(core_, core_.options.floor) && core_.FirstUnappliedUserChange() == 0;
}

void Replica::SealBlocks() {
  if (!core_.leader || !core_.IsFormed() || core_.acceptor.accepted() != core_.leader->ballot()) {
    return;
  }
  if (requests_.HasQueuedWrites() && !disks_.HasSpaceForWrites()) {
    requests_.RefuseWritesOnFullDisks();
  }
  if (!disks_.MayLead()) {
    return;  // another node will lead in a moment
  }
  const paxos::Log& log = core_.log();
  std::size_t bytes = 0;  // Limited, because this turn must hash, send and write all of them.
  while (MaySeal() && !requests_.IsBatching() && bytes < core_.options.max_block_bytes) {
    std::vector<Request> batch = requests_.TakeBatch(log.tip() + 1);
    if (batch.empty()) {
      return;  // Denying the whole batch took as much work as sealing a block.
    }
    core_.acceptor.Extend(Seal(std::move(batch)));
    SpreadBlocks();
    told_decided_ = log.decided();
    bytes += log.tip_block().encoded.size();
  }
}

bool Replica::IsWatched(NodeId node) const {
  const paxos::Heartbeat* const last = core_.election.Last(node);
  const auto forwarded = forwarded_at_.find(node);
  return (last != nullptr && last->watched) ||
         (forwarded != forwarded_at_.end() && core_.now < forwarded->second + kWatchedAfterWrite);
}

void Replica::TellWatched() {
  const paxos::Log& log = core_.log();
  const bool follows_soon =
      !writing_since_ && (log.tip() != log.decided() || (MaySeal() && !requests_.IsBatching()));
  if (!core_.leader || log.decided() == told_decided_ || follows_soon ||
      core_.acceptor.changed()) {  // R6: not before it is durable
    return;
  }
  told_decided_ = log.decided();
  pause_at_ = core_.now + kWritePause;
  SendDecided(/*to_watched=*/true);
}

void Replica::AnnounceAfterPause() {
  if (!pause_at_ || core_.now < *pause_at_) {
    return;
  }
  pause_at_.reset();
  if (core_.leader && core_.log().tip() == core_.log().decided() && !core_.acceptor.changed() &&
      beat_decided_ < core_.log().decided()) {
    AskAll();
    SendDecided(/*to_watched=*/false);
  }
}

void Replica::SendDecided(bool to_watched) {
  paxos::Heartbeat beat = Beat();
  beat.behind_blocks = true;  // The follower must receive the blocks first.
  for (const NodeId node : core_.election.peers()) {
    if (IsWatched(node) == to_watched && core_.election.Heard(node, core_.now)) {
      core_.SendEarly(node, beat);
    }
  }
}

void Replica::ApplyDecided(Effects* effects) {
  if (MustApply()) {
    requests_.OnDecided();
  }
  std::size_t requests = 0;
  std::size_t bytes = 0;
  kv::KeyBudget keys(core_.options.max_keys_per_turn);
  // Stop after finishing a paused block, so that waiting reads run before the next block can pause.
  const Slot last = core_.machine->paused() ? core_.machine->applied() + 1 : LastToApply();
  while (core_.machine->applied() < last && requests < kRequestsATurn && bytes < kBytesATurn &&
         !keys.IsSpent() && !core_.machine->MayWait() && !comparison_.IsDue()) {
    const BlockPtr block = core_.log().At(core_.machine->applied() + 1);
    CAIRN_CHECK(block != nullptr, "a block is in memory until it is applied");
    const std::optional<std::vector<kv::Outcome>> outcomes = core_.machine->Apply(block, &keys);
    if (!outcomes) {
      return;
    }
    requests += outcomes->size();
    bytes += block->encoded.size();
    comparison_.OnApplied(*block, *outcomes);
    requests_.OnApplied(*block, *outcomes);
    heads_.OnApplied(*block);
    core_.effects.applied.push_back({block->slot(), block->hash});
    effects->take = transfer_.OnApplied(*block) ? block->slot() : 0;
    if (effects->take != 0 || Ended()) {
      return;
    }
  }
}

void Replica::StartProbe() {
  Reads& reads = requests_.reads();
  requests_.lease_times().MakeProgress();
  reads.AdmitLeases(requests_.lease_times().IsServing());
  if (!core_.leader || !core_.IsFormed() || !reads.waiting() || core_.leader->ProbeUnderWay() ||
      !core_.leader->Ready(core_.log())) {
    return;
  }
  requests_.BeginRound();
  core_.leader->StartProbe();
  SpreadProbe();
  TryEndProbe();  // A single voter is its own quorum.
}

}  // namespace cairn::replica
