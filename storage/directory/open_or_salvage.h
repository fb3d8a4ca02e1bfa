#pragma once
// Opens a node's ledger at startup, and recovers from any damage. Only errors of the environment (a
// full disk, missing permissions, the wrong directory or binary) need an operator. The outcomes:
//
//   intact      the ledger is as it was last committed
//   truncated   a power loss tore the last write: it is cut off the log, and nothing else changes,
//               because that write was never reported to another node
//   salvaged    the head record is intact, but some blocks must be fetched from peers (salvage.h)
//   discarded   the node's promises and accepted blocks are unknown: ledger and guard move to
//               quarantine/, and a new ledger begins under a new incarnation, which has no vote
//               until a block readmits it (R7)
//
// In each case the next start finds an intact ledger.

#include <memory>
#include <string>
#include <vector>

#include "base/common/block.h"
#include "base/common/status.h"
#include "storage/directory/data_directory.h"
#include "storage/ledger/ledger.h"
#include "storage/salvage/salvage.h"

namespace cairn::storage {

struct OpenedLedger {
  std::unique_ptr<Ledger> ledger;
  bool discarded = false;  ///< The ledger is new, and the directory has a new incarnation.
  bool salvaged = false;   ///< The ledger was rebuilt from what could be read.
};

/// Opens the ledger and recovers what it can. Reports each finding to `log`: the file and slots,
/// the action taken, and what follows. Returns the kUsage and kOther errors of Ledger::Open and
/// Salvage, which leave the node's data unchanged. Overrides the node and incarnation in `options`
/// with those of the directory.
Result<OpenedLedger> OpenOrSalvage(DataDirectory* directory, const BlockPtr& genesis,
                                   const Ledger::Options& options, const Say& log,
                                   const StepCallback& on_step = {});

/// Durably gives a new incarnation (R7) to a node whose promises are unknown, and quarantines its
/// ledger. The ledger may be open if the process then exits without another write. The next start
/// creates a new ledger.
///
/// The identity changes first; then the ledger, its checkpoints and the guard are moved, and the
/// salvage marker is deleted. A crash in between leaves a ledger of another incarnation or a guard
/// without a ledger, and the next start discards either again.
///
/// A start that finds no ledger draws yet another incarnation, so the log message names the new one
/// only if the caller creates the ledger itself (`creates_ledger`).
Status DiscardLedger(DataDirectory* directory, const std::string& reason, const Say& log,
                     const StepCallback& on_step = {}, bool creates_ledger = true);

/// Durably gives a new incarnation (R7) to a node whose ledger is intact but stale, because it was
/// replaced with an old copy. The blocks stay readable, and the old promises no longer count. The
/// process must then exit without another write. After a crash during this call, the next start
/// runs DiscardLedger.
Status RenewIncarnation(DataDirectory* directory, Ledger* ledger, const std::string& reason,
                        const Say& log);

}  // namespace cairn::storage
