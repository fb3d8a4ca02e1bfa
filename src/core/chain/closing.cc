#include "core/chain/closing.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/chain/block_format.h"

namespace cairn::chain {
namespace {

/// Half of what a double holds exactly: the other half is left for writes. The clock reaches it in 2112.
constexpr Micros kLatestSkip = Micros{1} << 52;

}  // namespace

Status CheckSkip(Micros wall, Revision skipped) {
  if (wall <= skipped) {
    return Status::Usage(
        "the clock of this machine is " + std::to_string((skipped - wall) / kSecond + 1) +
        " s behind that of an earlier restore. The new revisions are taken from the clock, so they "
        "could repeat old ones. Set the clock. If the earlier clock was the wrong one, wait that "
        "long, or run this command with a clock that is as far ahead as that one was.");
  }
  return wall < kLatestSkip
             ? Status::Ok()
             : Status::Usage(
                   "the clock of this machine is past the year 2111, and the new revisions are "
                   "taken from it. Set the clock.");
}

Status CheckClock(Micros wall, Slot slot, Micros time) {
  if (wall > std::min(time, kEarliestClock)) {
    return Status::Ok();
  }
  return Status::Usage(
      "the clock of this machine shows a time before 2020, and is behind the block of slot " +
      std::to_string(slot) +
      ". The new revisions are taken from the clock, so they could repeat old ones. Set the "
      "clock.");
}

std::vector<Member> EntriesAt(Slot slot, const Members& before, std::vector<Member> nodes,
                              const Signers& keys) {
  for (Member& node : nodes) {
    const Member* const earlier = before.Find(node.id);
    node.incarnation = node.votes() ? keys.at(node.id).incarnation : 0;
    node.admitted = earlier != nullptr ? earlier->admitted : slot;
  }
  return nodes;
}

Result<BlockPtr> SealClosing(const Block& last, const Closing& closing, Micros wall) {
  if (Status clock = CheckClock(wall, last.slot(), last.header.time); !clock.ok()) {
    return clock;
  }
  if (Status skip = CheckSkip(wall, closing.skipped); !skip.ok()) {
    return skip;
  }
  if (closing.bumped >= kEarliestClock) {
    return Status::Usage("--bump-revision would give revision " + std::to_string(*closing.bumped) +
                         ", which is as long as one from the clock. Leave the option out.");
  }
  // The term then comes from this block, which pruning keeps only if it names signers.
  if (closing.bumped && closing.signers.last == 0) {
    return Status::Usage("--bump-revision needs a chain with a cluster key. Leave the option out.");
  }
  const Members& before = closing.members;
  const Members after{.all = EntriesAt(last.slot() + 1, before, closing.nodes, closing.keys)};
  const auto place = [](const Member& member) { return std::pair(member.id, member.role); };
  const bool has_table =
      before.changed != 0 || !std::ranges::equal(before.all, after.all, {}, place, place);
  std::vector<Request> requests = {
      VersionRequest(std::max(closing.version, has_table ? kFourthVersion : kSecondVersion)),
      MakeRecoverRequest(after.incarnations())};
  if (has_table) {
    requests.push_back(MembersRequest({before.changed, after.all}));
  }
  if (closing.signers.last != 0) {
    Signers voters = closing.keys;
    std::erase_if(voters, [&after](const auto& each) {
      return !after.Votes(each.first, each.second.incarnation);
    });
    requests.push_back(MakeRecoveryRequest(closing.signers, voters));
  }
  if (closing.prune) {
    requests.push_back(*closing.prune);
  }
  requests.push_back(SkipRequest(closing.bumped.value_or(wall), closing.doubted));
  return Seal(last.slot() + 1, last.hash, std::max(wall, last.header.time + 1),
              std::move(requests));
}

std::optional<Revision> SkipIn(const Block& block) {
  return block.requests.empty() ? std::nullopt : SkipOf(block.requests.back());
}

}  // namespace cairn::chain
