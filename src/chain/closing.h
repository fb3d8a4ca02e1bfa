#pragma once
// The closing block ends the chain that `cairn restore` or `cairn recover` has kept, and begins a new era.
// Its hash names the era (replica/era.h). Its requests, in order:
//
//   kVersion    the chain's cluster version, and at least the one that has kSkip
//   kRecover    a new incarnation of each node
//   kIdentify   the new keys that sign heads. Nobody vouches for them (recovery.h), so a verifier must name
//               this block. It is left out if the chain names no signers yet.
//   kPrune      only if the kept chain has a base and ends before the record that names the base's digest
//   kSkip       moves the revision to the time of day in microseconds. No cluster makes a revision in a
//               microsecond, so that is above all revisions that any lost history has given out.

#include <optional>

#include "common/block.h"
#include "common/roster.h"
#include "common/signers.h"
#include "common/status.h"
#include "common/version.h"

namespace cairn::chain {

/// Usage unless the time of day `wall` is after `time`, which is that of the block at `slot`, and gives a
/// revision that JSON can carry.
[[nodiscard]] Status CheckClock(Micros wall, Slot slot, Micros time);

/// The block above `last`. `nodes` has the new incarnation and key of every node. `listed`: the slot of the
/// chain's last kIdentify request; 0: the block names no keys. `doubted`: see SkipRequest. Errors: those of CheckClock.
[[nodiscard]] Result<BlockPtr> SealClosing(const Block& last, const Signers& nodes, Slot listed,
                                           Micros wall, Slot doubted = 0,
                                           const std::optional<Request>& prune = std::nullopt,
                                           ClusterVersion version = kSecondVersion);

/// The revision to which a closing block skips; empty for any other block.
[[nodiscard]] std::optional<Revision> SkipIn(const Block& block);

}  // namespace cairn::chain
