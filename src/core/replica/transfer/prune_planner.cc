#include "core/replica/transfer/prune_planner.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace cairn::replica {
namespace {

/// A leader waits this many election timeouts before it replaces a checkpoint. Each consecutive
/// replacement doubles the wait, up to about five minutes: a cause such as a full disk may persist.
constexpr Micros kElectionsToReplace = 4;
constexpr unsigned kMaxReplaceDoublings = 8;
/// The longest wait for the digests of the voters beyond a quorum.
constexpr Micros kMaxDigestWait = 60 * kSecond;

}  // namespace

CheckpointVotes CountCheckpointVotes(const Core& core, const Hash& digest, bool taking) {
  const Slot slot = core.machine->retention().pending.slot;
  CheckpointVotes votes{.quorum = paxos::QuorumSize(core.members())};
  std::vector<Hash> digests;
  const auto count = [&](const Hash& voter_digest, bool is_taking) {
    if (voter_digest.IsZero()) {
      ++(is_taking ? votes.in_progress : votes.failed);
      return;
    }
    digests.push_back(voter_digest);
    const auto matching = static_cast<std::size_t>(std::ranges::count(digests, voter_digest));
    if (matching > votes.matching) {
      votes.matching = matching;
      votes.digest = voter_digest;
    }
  };
  for (const Member& member : core.members().entries) {
    if (!member.is_voter()) {
      continue;
    }
    const paxos::Heartbeat* const last = core.election.Last(member.id);
    const bool counts = core.IsConnected(member.id) && core.Votes(member.id);
    if (counts && member.id == core.options.self) {
      count(digest, taking);
    } else if (!counts || (last->full && last->tip < slot)) {
      ++votes.absent;
    } else if (last->checkpoint == slot) {
      count(last->digest, last->taking);
    } else {
      ++votes.in_progress;  // Or the voter is ahead, and this node will soon learn the outcome.
    }
  }
  return votes;
}

void PrunePlanner::OnApplied(const Block& block) {
  const kv::Retention& retention = core_.machine->retention();
  block_bytes_ += block.encoded.size();
  if (retention.pending.slot == block.slot()) {
    bytes_to_pending_ = block_bytes_;
    pending_at_ = core_.now;
    await_voters_until_.reset();
    replace_at_.reset();
  } else if (retention.agreed_at == block.slot()) {
    block_bytes_ -= std::exchange(bytes_to_pending_, 0);
    replacements_ = 0;
  }
}

bool PrunePlanner::IsDue(std::uint64_t last_bytes) const {
  const kv::Retention& retention = core_.machine->retention();
  // The last kPrune alone triggers no checkpoint, so that an idle cluster stays idle.
  if (retention.policy.kind == RetentionPolicy::Kind::kAll ||
      core_.machine->applied() <= retention.agreed.slot + 1) {
    return false;
  }
  const bool has_shrunk =
      live_bytes_ && last_bytes > 2 * *live_bytes_ + core_.options.checkpoint_bytes;
  return retention.policy.kind == RetentionPolicy::Kind::kPeriod ||
         block_bytes_ >= std::max(core_.options.checkpoint_bytes, 2 * last_bytes) ||
         (core_.machine->compacted() > retention.agreed.revision &&
          (has_shrunk || !disks_.HasSpaceForWrites()));
}

bool PrunePlanner::PolicyAllows() const {
  const kv::Retention& retention = core_.machine->retention();
  switch (retention.policy.kind) {
    case RetentionPolicy::Kind::kCompacted:
      return retention.forced || core_.machine->compacted() >= retention.pending.revision;
    case RetentionPolicy::Kind::kPeriod:
      return retention.forced ||
             core_.BlockTime() >= retention.pending.time + retention.policy.seconds * kSecond;
    case RetentionPolicy::Kind::kAll:
      break;
  }
  return retention.forced;
}

std::optional<Request> PrunePlanner::NextRecordForPending(const CheckpointVotes& votes) {
  const kv::Retention& retention = core_.machine->retention();
  // A slower voter may show that the states differ. It gets as much time again as the quorum took.
  if (votes.IsAgreed() && !await_voters_until_) {
    await_voters_until_ = core_.now + std::max(kElectionsToReplace * core_.ElectionTimeout(),
                                               std::min(core_.now - pending_at_, kMaxDigestWait));
  }
  if (votes.IsAgreed() && PolicyAllows() && !votes.states_differ &&
      (votes.in_progress == 0 || core_.now >= await_voters_until_)) {
    return MakePruneRequest({retention.pending.slot, votes.digest, retention.pending.revision});
  }
  // A new checkpoint does not make different states equal, and it restarts a retention period. So
  // absent voters may return until the checkpoint is needed.
  const std::size_t may_return = PolicyAllows() ? 0 : votes.absent;
  if (votes.failed == 0 || votes.matching + votes.in_progress + may_return >= votes.quorum) {
    replace_at_.reset();
    return std::nullopt;
  }
  if (!replace_at_) {
    replace_at_ = core_.now + (kElectionsToReplace * core_.ElectionTimeout() << replacements_);
  }
  if (core_.now < *replace_at_) {
    return std::nullopt;
  }
  replace_at_.reset();
  replacements_ = std::min(replacements_ + 1, kMaxReplaceDoublings);
  return MakeCheckpointRequest({retention.forced});
}

std::string PrunePlanner::DescribeWait(const CheckpointVotes& votes) const {
  const kv::Retention& retention = core_.machine->retention();
  const std::string checkpoint = "the checkpoint of slot " + std::to_string(retention.pending.slot);
  if (votes.matching + votes.in_progress + votes.failed + votes.absent < votes.quorum) {
    return "a majority with one digest for " + checkpoint + ": the states of the nodes differ";
  }
  if (votes.states_differ) {
    return "all nodes to have equal states: see `cairn status`";
  }
  if (!PolicyAllows()) {
    return retention.policy.kind == RetentionPolicy::Kind::kPeriod
               ? checkpoint + " to be " + FormatRetentionPolicy(retention.policy) + " old"
               : "a compaction to revision " + std::to_string(retention.pending.revision);
  }
  if (!votes.MayAgree() && !votes.IsAgreed() && !disks_.HasSpaceForWrites()) {
    return "free space for " + checkpoint +
           ", which holds all keys: delete keys, or enlarge the disks";
  }
  return votes.IsAgreed()   ? "the leader to record " + checkpoint
         : votes.MayAgree() ? "a majority to write " + checkpoint
         : votes.failed > 0 ? "a new checkpoint, because no majority could write " + checkpoint
                            : "more nodes with the same digest for " + checkpoint;
}

bool HasUnappliedRetentionRecord(const Core& core) {
  for (Slot slot = core.machine->applied() + 1; slot <= core.log().tip(); ++slot) {
    if (std::ranges::any_of(core.log().At(slot)->requests, IsRetentionOp, &Request::op)) {
      return true;
    }
  }
  return false;
}

}  // namespace cairn::replica
