#pragma once
// Builds the closing block, which ends the chain that `cairn restore` or `cairn recover` has kept.
// Its hash names the new era (core/replica/fencing/era.h). It holds these requests, in order:
//
//   kVersion   The chain's cluster version; at least kFloorVersion if the block has kMembers.
//   kRecover   A new incarnation for each voter.
//   kMembers   The new member table. Omitted if the chain has no table and no cluster file gives
//              addresses; the first leader then raises the version and takes them from its file.
//   kIdentify  The voters' new signing keys. No earlier key confirms them, so the user must accept
//              this block explicitly (recovery.h). Omitted if the chain has no signers yet.
//   kPrune     Only if the kept chain has a base and ends before the record of that base's digest.
//   kSkip      Raises the revision above any that a lost history issued (RevisionFromClock).
//
// The block's time is the wall-clock time, or just after the previous block's time if a wrong clock
// dated that block in the future. Revisions do not depend on block times.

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
inline constexpr Micros kMinClockTime = 1'577'836'800 * kSecond;

/// New revisions count ticks of 10 microseconds since the start of 2026. Until 2057 they fit into
/// 14 digits, the precision of Lua's JSON. They repeat no old revision unless a lost history
/// averaged more than one revision per tick since its own skip.
inline constexpr Micros kRevisionEpoch = 1'767'225'600 * kSecond;
inline constexpr Micros kRevisionTick = 10;

/// Returns the revision to skip to at the wall-clock time `wall`. `highest` is the highest revision
/// known to have been issued; if it has more than 14 digits, the result counts microseconds since
/// 1970. Returns kUsage if `wall` is not in 2026 to 2111, or the result would not exceed `highest`.
[[nodiscard]] Result<Revision> RevisionFromClock(Micros wall, Revision highest);
/// Returns the wall-clock time for which RevisionFromClock yields `revision`.
[[nodiscard]] Micros TimeOfRevision(Revision revision);
/// Returns kUsage if the clock is evidently not set: `wall` is at or before both kMinClockTime and
/// `time`, the time of the block at `slot`.
[[nodiscard]] Status CheckClock(Micros wall, Slot slot, Micros time);

/// Returns `nodes` as the entries of the member table that replaces `before` at `slot`. Voters get
/// their incarnations from `keys`, and nodes that are not in `before` are admitted at `slot`.
[[nodiscard]] std::vector<Member> MakeMemberEntries(Slot slot, const Members& before,
                                                    std::vector<Member> nodes, const Signers& keys);

struct ClosingOptions {
  // The next three fields are the state at the end of the kept chain.
  ClusterVersion version = kFirstVersion;
  Members members = {};
  SignerList signers = {};
  /// The id, role and address of each new member, sorted by id. At least one must be a voter.
  std::vector<Member> nodes = {};
  Signers keys = {};  ///< Each node's new incarnation and key. The block records only the voters'.
  Slot blocks_in_doubt = 0;  ///< Trailing blocks that were kept but not known to be decided.
  std::optional<Request> prune = std::nullopt;
  Revision highest_revision = 0;  ///< Upper bound of all old revisions, also in dropped blocks.
  /// If set, the new revision is `highest_revision` plus this amount, and the clock is not used.
  std::optional<Revision> bump = std::nullopt;
};
/// Seals the closing block on top of `last`. Returns kUsage if CheckClock or RevisionFromClock
/// fails, or if `bump` can't be used.
[[nodiscard]] Result<BlockPtr> SealClosingBlock(const Block& last, const ClosingOptions& options,
                                                Micros wall);

/// Returns the revision that a closing block skips to, or nullopt for any other block.
[[nodiscard]] std::optional<Revision> FindSkipTarget(const Block& block);

}  // namespace cairn::chain
