#include "replica/checkpoint_votes.h"

#include <algorithm>
#include <vector>

namespace cairn::replica {

CheckpointVotes CountCheckpointVotes(const Core& core, const Hash& digest, bool taking) {
  const Slot slot = core.machine->retention().pending.slot;
  CheckpointVotes votes{.quorum = QuorumOf(core.options.nodes.size())};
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
  if (core.acceptor.IsVoter(core.options.self, core.options.incarnation)) {
    count(digest, taking);
  } else {
    ++votes.absent;
  }
  const std::vector<NodeId> forgetful = core.Forgetful();
  for (const NodeId node : core.election.peers()) {
    const paxos::Heartbeat* const last = core.election.Last(node);
    if (!core.election.Linked(node, core.now) || last->speaks < kThirdVersion ||
        std::ranges::find(forgetful, node) != forgetful.end() || (last->full && last->tip < slot)) {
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
