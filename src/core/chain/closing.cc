#include "core/chain/closing.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "base/common/return_if_error.h"
#include "core/chain/block_format.h"

namespace cairn::chain {
namespace {

/// Half the exact range of a double; the rest is left for writes. The clock reaches it in 2112.
constexpr Micros kMaxSkipTarget = Micros{1} << 52;
/// The first revision with 15 digits.
constexpr Revision kFirstLongRevision = 100'000'000'000'000;

Result<Revision> BumpRevision(const ClosingOptions& options, Revision bump) {
  // After a bump, etcd's term comes from the closing block, which is pruned unless it has signers.
  if (options.signers.last_slot == 0) {
    return Status::Usage("--bump-revision needs a chain with a cluster key. Leave the option out.");
  }
  if (options.highest_revision + bump > kMaxSkipTarget) {
    return Status::Usage("--bump-revision would give revision " +
                         std::to_string(options.highest_revision + bump) +
                         ", which is too large for JSON. Pass a smaller number.");
  }
  return options.highest_revision + bump;
}

}  // namespace

Result<Revision> RevisionFromClock(Micros wall, Revision highest) {
  if (wall < kRevisionEpoch || wall >= kMaxSkipTarget) {
    return Status::Usage(
        "the clock of this machine shows a time before 2026 or after 2111, and the new revisions "
        "are "
        "taken from it. Set the clock.");
  }
  const bool is_long = highest >= kFirstLongRevision;
  const Revision revision = is_long ? wall : (wall - kRevisionEpoch) / kRevisionTick;
  if (revision > highest) {
    return revision;
  }
  const Revision per_second = is_long ? kSecond : kSecond / kRevisionTick;
  return Status::Usage(
      "the new revisions are taken from the clock of this machine, which is " +
      std::to_string((highest - revision) / per_second + 1) + " s behind revision " +
      std::to_string(highest) +
      ", so they could repeat old ones. Set the clock. If it is right, pass --bump-revision with a "
      "number above that of the lost writes.");
}

Micros TimeOfRevision(Revision revision) {
  return revision >= kMinClockTime ? revision : kRevisionEpoch + revision * kRevisionTick;
}

Status CheckClock(Micros wall, Slot slot, Micros time) {
  if (wall > std::min(time, kMinClockTime)) {
    return Status::Ok();
  }
  return Status::Usage(
      "the clock of this machine shows a time before 2020, and is behind the block of slot " +
      std::to_string(slot) +
      ". The new revisions are taken from the clock, so they could repeat old ones. Set the "
      "clock.");
}

std::vector<Member> MakeMemberEntries(Slot slot, const Members& before, std::vector<Member> nodes,
                                      const Signers& keys) {
  for (Member& node : nodes) {
    const Member* const earlier = before.Find(node.id);
    node.incarnation = node.is_voter() ? keys.at(node.id).incarnation : 0;
    node.added_slot = earlier != nullptr ? earlier->added_slot : slot;
  }
  return nodes;
}

Result<BlockPtr> SealClosingBlock(const Block& last, const ClosingOptions& options, Micros wall) {
  CAIRN_RETURN_IF_ERROR(CheckClock(wall, last.slot(), last.header.time));
  const Micros time = wall - wall % kRevisionTick;  // so that TimeOfRevision is exact
  const Result<Revision> revision = options.bump
                                        ? BumpRevision(options, *options.bump)
                                        : RevisionFromClock(time, options.highest_revision);
  CAIRN_RETURN_IF_ERROR(revision.status());
  const Members& before = options.members;
  Members after{.entries = MakeMemberEntries(last.slot() + 1, before, options.nodes, options.keys)};
  for (Member& member : after.entries) {
    member.address.name = options.version >= kSixthVersion ? member.address.name : "";
  }
  const auto entry = [](const Member& node) { return std::tie(node.id, node.role, node.address); };
  const bool has_table = before.changed_slot != 0 ||
                         !std::ranges::equal(before.entries, after.entries, {}, entry, entry);
  std::vector<Request> requests = {
      MakeVersionRequest(std::max(options.version, has_table ? kFloorVersion : kSecondVersion)),
      MakeRecoverRequest(after.incarnations())};
  if (has_table) {
    requests.push_back(MakeMembersRequest({before.changed_slot, after.entries}));
  }
  if (options.signers.last_slot != 0) {
    Signers voters = options.keys;
    std::erase_if(voters, [&after](const auto& each) {
      return !after.IsVoter(each.first, each.second.incarnation);
    });
    requests.push_back(MakeRecoveryRequest(options.signers, voters));
  }
  if (options.prune) {
    requests.push_back(*options.prune);
  }
  requests.push_back(MakeSkipRequest(revision.value(), options.blocks_in_doubt));
  return Seal(last.slot() + 1, last.hash, std::max(time, last.header.time + 1),
              std::move(requests));
}

std::optional<Revision> FindSkipTarget(const Block& block) {
  return block.requests.empty() ? std::nullopt : ParseSkipRequest(block.requests.back());
}

}  // namespace cairn::chain
