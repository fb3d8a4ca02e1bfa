#pragma once
// Salvages a damaged ledger: builds a new one from everything that can still be read
// (ledger_fragments.h) and verified, and moves the old one to quarantine/ unchanged.
//
// The head (ledger/schema.h) records the promise and the tip's hash. From the tip down, each block
// must have the hash that the block above it names. So a block is either right or missing, no
// matter which files are damaged or what a damaged manifest says. A missing block becomes a hole,
// which other nodes fill. This is safe even for an undecided block: the head fixes its hash, and
// the node does not vote until it has fetched that same block (node/start/transfer_loop.h), and so
// again knows all that it had accepted.
//
// The walk ends at the base. Pruned blocks are neither copied nor counted as missing.
//
// Without its newest head, a node does not know what it has promised and accepted. The salvage then
// changes nothing, and open_or_salvage.h gives the node a new incarnation (R7).
//
// The newest head is stored next to the newest block, and is often lost with it. The guard has a
// copy, but few of its writes are synced, so the copy alone is only a lower bound. It is used only
// if the ledger's files show that no newer head existed:
//   - the log ends with exactly one unreadable record, and the guard is one commit ahead of the
//     record before it; or
//   - the log is empty, damage hides the head of a table, and the guard was synced by the startup
//     that wrote the newest table.
//
// Below a missing block, no hash identifies the right block. A block there may have been accepted,
// never decided, and then replaced by a block that is lost. A leader has at most kMaxSlotsInFlight
// undecided blocks, which limits a run of such stale blocks. So the next kSuspectSlots blocks, a
// larger number, are kept but count as part of the hole. As the hole is filled, their hashes become
// known, and blocks that match are not fetched (Ledger::Commit).
//
// Each step is durable before the next begins:
//
//   step                                     state after a crash before the step
//   1 build a new ledger in ledger.salvage   the old ledger is unchanged; the salvage restarts
//   2 rename it to ledger.salvaged           the same
//   3 move ledger to quarantine/ledger-N     the same
//   4 rename ledger.salvaged to ledger       no ledger; FinishSalvage does this step
//   5 delete the salvage mark, if any        a valid ledger, which is salvaged once more

#include <functional>
#include <string>
#include <vector>

#include "base/common/block.h"
#include "base/common/status.h"
#include "core/replica/effects.h"
#include "storage/ledger/ledger.h"

namespace cairn::storage {

/// The subdirectory in which the new ledger is built. Startup deletes any leftover.
inline constexpr const char* kSalvageBuildDir = "ledger.salvage";

/// Called with the name of each step before it begins, so that tests can simulate a crash there.
using StepCallback = std::function<void(const std::string& step)>;

struct SalvageResult {
  /// If not empty, the reason why the node's promises are lost (R7). Nothing was changed then.
  std::string lost_head_reason;
  std::vector<replica::Hole> holes;
  Slot decided = 0;                        ///< According to the head.
  std::uint64_t missing_blocks = 0;        ///< Unreadable blocks. The rest of `holes` is suspect.
  std::vector<std::string> damaged_files;  ///< Absolute paths, each with the reason.
  std::string quarantine_path;             ///< The new path of the old ledger.
};

/// Salvages the ledger in the data directory. Returns kUsage if it belongs to another node or
/// cluster or has another format version, and kOther if the disk fails or lacks space for the new
/// ledger (about the size of the old one). Requires: no process has the ledger open, and
/// options.node and options.incarnation match the directory's identity.
Result<SalvageResult> Salvage(const std::string& directory, const BlockPtr& genesis,
                              const Ledger::Options& options, const StepCallback& on_step);

/// Completes or rolls back a salvage that a crash interrupted.
Status FinishSalvage(const std::string& directory);

}  // namespace cairn::storage
