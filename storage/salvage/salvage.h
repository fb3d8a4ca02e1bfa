#pragma once
// The salvage of a damaged ledger: builds a new ledger from everything that can still be read
// (ledger_fragments.h) and verified. The old ledger is moved to quarantine/ unchanged.
//
// From the head down, each block must have the hash that the block above it names. So it does not
// matter which files are damaged, nor how a damaged manifest presents the others: a block is right
// or it is missing. A missing block becomes a hole, which other nodes fill. That holds for an
// undecided block, too: the head names it by its hash, and the node does not vote until it has that
// very block again (node/start/transfer_loop.h), so it then knows all that it had accepted.
//
// The walk ends at the base. Pruned blocks that are still in the files are neither copied nor missed.
//
// Without its newest head this node can't tell what it has promised and accepted. It has forgotten:
// the salvage changes nothing, and open_or_salvage.h gives the node a new incarnation (R7).
//
// The newest head lies next to the newest block, and is often lost with it. The guard has a copy.
// But few of its writes are synced, so by itself it says only what the ledger had at least. Its copy
// counts where the ledger's files show that there was no more:
//   - the log ends with exactly one unreadable record, and the guard is one commit ahead of the
//     record before it; or
//   - the log is unused, damage hides the head of a table, and the guard was synced by the start
//     that made the newest table.
//
// Below a hole, no hash tells which block is right. A block there may have been accepted but never
// decided, and then replaced by a block that is lost. But a leader has at most kMaxSlotsInFlight
// undecided blocks in flight, so a run of such blocks is no longer than that. The kDoubtfulSlots
// blocks below a hole, which are more, are kept but count as part of the hole. When the hole is
// filled, their hashes are known again, and blocks that match are not fetched (Ledger::Commit).
//
// The steps, and what a crash before each step leaves. Each step is durable before the next begins.
//
//   1 build the new ledger in ledger.salvage     the old one as it was: the salvage starts again
//   2 rename it to ledger.salvaged               the same
//   3 move ledger to quarantine/ledger-N         the same
//   4 rename ledger.salvaged to ledger           no ledger: FinishSalvage continues here, because
//                                                ledger.salvaged is complete
//   5 delete the file salvage, if it exists      a sound ledger that is salvaged once more

#include <functional>
#include <string>
#include <vector>

#include "base/common/block.h"
#include "base/common/status.h"
#include "core/replica/effects.h"
#include "storage/ledger/ledger.h"

namespace cairn::storage {

/// Where a new ledger is being built, in the data directory. What stands there at a start is deleted.
inline constexpr const char* kBuilding = "ledger.salvage";

/// Called with the name of each step before it begins. Tests examine what a crash would leave
/// there.
using AtStep = std::function<void(const std::string& step)>;

struct Salvaged {
  /// If not empty, this node has forgotten, and this sentence says why. Nothing was changed.
  std::string forgotten;
  std::vector<replica::Hole> holes;
  Slot decided = 0;           ///< By the head.
  std::uint64_t missing = 0;  ///< Unreadable blocks. The other blocks in `holes` are in doubt.
  std::vector<std::string> damaged;  ///< Absolute file names, each with the reason.
  std::string quarantined;           ///< Where the old ledger is now.
};

/// Requires: no process has the directory's ledger open; options.node and .incarnation are those of
/// the identity. Usage if the ledger belongs to another node or cluster or has another format
/// version; Other if there is no room for the new ledger (about the size of the old one), or if the
/// disk fails during a write.
Result<Salvaged> Salvage(const std::string& directory, const BlockPtr& genesis,
                         const Ledger::Options& options, const AtStep& at_step);

/// Completes a salvage that a crash interrupted, or removes what it had begun.
Status FinishSalvage(const std::string& directory);

}  // namespace cairn::storage
