#pragma once
// The closing block ends the chain that `cairn restore` or `cairn recover` has kept, and begins a new era.
// Its hash names the era (core/replica/fencing/era.h). Its requests, in order:
//
//   kVersion    the chain's cluster version, and at least the one that the other requests need
//   kRecover    a new incarnation of each voter
//   kMembers    the new cluster's table. It is left out if the chain has no table and keeps its nodes
//   kIdentify   the voters' new keys for heads. Nobody vouches for them (recovery.h), so a verifier must name
//               this block. It is left out if the chain names no signers yet.
//   kPrune      only if the kept chain has a base and ends before the record that names the base's digest
//   kSkip       moves the revision to the time of day in microseconds. No cluster makes a revision in a
//               microsecond, so that is above all revisions that any lost history has given out.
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

/// Usage if the time of day `wall` can't give new revisions: it is not above `skipped`, the target of an
/// earlier skip, or it is too large for JSON.
[[nodiscard]] Status CheckSkip(Micros wall, Revision skipped);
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
  Revision skipped = 0;  ///< The target of the last skip in the old chain, or 0.
  /// The new revision, in place of the time of day. It must be below kEarliestClock.
  std::optional<Revision> bumped = std::nullopt;
};
/// The block above `last`. Errors: those of CheckClock and CheckSkip; kUsage if `bumped` can't be used.
[[nodiscard]] Result<BlockPtr> SealClosing(const Block& last, const Closing& closing, Micros wall);

/// The revision to which a closing block skips; empty for any other block.
[[nodiscard]] std::optional<Revision> SkipIn(const Block& block);

}  // namespace cairn::chain
