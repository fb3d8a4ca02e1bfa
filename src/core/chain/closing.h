#pragma once
// The closing block ends the chain that `cairn restore` or `cairn recover` has kept, and begins a new era.
// Its hash names the era (core/replica/fencing/era.h). Its requests, in order:
//
//   kVersion    the chain's cluster version, and at least kFloorVersion if the block has a table
//   kRecover    a new incarnation of each voter
//   kMembers    the new cluster's table. It is left out if the chain has no table, and no cluster file names
//               the nodes' addresses. The first leader then raises the version, with the addresses of its file
//   kIdentify   the voters' new keys for heads. Nobody vouches for them (recovery.h), so a verifier must name
//               this block. It is left out if the chain names no signers yet.
//   kPrune      only if the kept chain has a base and ends before the record that names the base's digest
//   kSkip       moves the revision to one that the clock gives (RevisionFromClock), which is above all
//               revisions that a lost history has issued.
//
// The block's time is the time of day, or just after the last block's if a wrong clock has left the chain in
// the future. Revisions do not depend on block times.

#include <optional>
#include <vector>

#include "base/common/block.h"
#include "base/common/members.h"
#include "base/common/roster.h"
#include "base/common/signers.h"
#include "base/common/status.h"
#include "base/common/version.h"

namespace cairn::chain {

/// The start of 2020. No cluster is older, and a clock that shows an earlier time has not been set.
inline constexpr Micros kEarliestClock = 1'577'836'800 * kSecond;

/// New revisions count ticks of 10 microseconds since the start of 2026. They fit until 2057 into 14 digits,
/// which is all that Lua's JSON keeps. They are new unless a lost history has averaged more than one revision
/// per tick since its own skip.
inline constexpr Micros kRevisionEpoch = 1'767'225'600 * kSecond;
inline constexpr Micros kRevisionTick = 10;

/// Returns the target of a skip at the time of day `wall`. `highest` is the highest revision that is known to
/// have been issued; if it has more than 14 digits, the target counts microseconds since 1970. Returns kUsage
/// if the target would not be above `highest`, or too large for JSON.
[[nodiscard]] Result<Revision> RevisionFromClock(Micros wall, Revision highest);
/// The inverse of RevisionFromClock.
[[nodiscard]] Micros TimeOfRevision(Revision revision);
/// Usage if the clock is behind `time`, which is that of the block at `slot`, and evidently not set.
[[nodiscard]] Status CheckClock(Micros wall, Slot slot, Micros time);

/// The nodes as the entries of a table that `slot` records after `before`: each voter has its incarnation
/// by `keys`, and a node that `before` lacks is admitted at `slot`.
[[nodiscard]] std::vector<Member> EntriesAt(Slot slot, const Members& before,
                                            std::vector<Member> nodes, const Signers& keys);

struct Closing {
  // By the kept chain.
  ClusterVersion version = kFirstVersion;
  Members members = {};
  SignerList signers = {};
  /// Id, role and address of each node of the new cluster, ascending. One at least votes.
  std::vector<Member> nodes = {};
  Signers keys = {};  ///< The new incarnation and key of each; only those of voters are named.
  Slot doubted = 0;   ///< See SkipRequest.
  std::optional<Request> prune = std::nullopt;
  Revision highest = 0;  ///< No revision of the old chain is higher, even among its dropped blocks.
  /// If set, the new revision is this far above `highest`, and does not come from the clock.
  std::optional<Revision> bump = std::nullopt;
};
/// The block above `last`. Errors: those of CheckClock and RevisionFromClock; kUsage if `bump` can't be used.
[[nodiscard]] Result<BlockPtr> SealClosing(const Block& last, const Closing& closing, Micros wall);

/// The revision to which a closing block skips; empty for any other block.
[[nodiscard]] std::optional<Revision> SkipIn(const Block& block);

}  // namespace cairn::chain
