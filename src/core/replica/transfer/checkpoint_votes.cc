#include "core/replica/transfer/checkpoint_votes.h"

#include <algorithm>
#include <vector>

namespace cairn::replica {

CheckpointVotes CountCheckpointVotes(const Core& core, const Hash& digest, bool taking) {
  const Slot slot = core.machine->retention().pending.slot;
  CheckpointVotes votes{.quorum = paxos::QuorumSize(core.members())};
  std::vector<Hash> digests;
  const auto count = [&](const Hash& its_digest, bool is_taking) {
    if (its_digest.IsZero()) {
      ++(is_taking ? votes.coming : votes.lost);
      return;
    }
    digests.push_back(its_digest);
    const auto named = static_cast<std::size_t>(std::ranges::count(digests, its_digest));
    if (named > votes.named) {
      votes.named = named;
      votes.digest = its_digest;
    }
  };
  for (const Member& member : core.members().all) {
    if (!member.votes()) {
      continue;
    }
    const paxos::Heartbeat* const last = core.election.Last(member.id);
    const bool counts = core.IsThere(member.id) && core.Votes(member.id);
    if (counts && member.id == core.options.self) {
      count(digest, taking);
    } else if (!counts || (last->full && last->tip < slot)) {
      ++votes.absent;
    } else if (last->checkpoint == slot) {
      count(last->digest, last->taking);
    } else {
      ++votes.coming;  // or it is ahead, and this node will soon see why
    }
  }
  return votes;
}

}  // namespace cairn::replica
