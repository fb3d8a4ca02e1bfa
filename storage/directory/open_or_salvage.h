#pragma once
// Opens a node's ledger at start, whatever happened to its directory. There are four outcomes. The
// only errors that need a person come from the environment (a full disk, missing permissions, the
// wrong directory or program):
//
//   sound       the ledger as it was last committed
//   cut         a power loss tore the write that was in progress: its beginning is cut off the log,
//               and nothing else is changed, because no other node was told of that write
//   salvaged    the same head, and holes among the blocks, which other nodes have (salvage.h)
//   forgotten   this node can't tell any more what it has promised and accepted: ledger and guard
//               go to quarantine/, and a new ledger begins under a new incarnation, which has no
//               vote until a block readmits it (R7)
//
// In each case the next start finds a sound ledger.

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
  bool forgot = false;    ///< The directory's identity has a new incarnation.
  bool salvaged = false;  ///< The ledger was rebuilt from what could be read.
};

/// Opens the ledger and recovers what it can. `say` gets one sentence for each finding: which file
/// and slots, what was done, what comes next. Errors: Usage and Other of Ledger::Open and Salvage;
/// then none of this node's data was changed. The directory's node and incarnation replace those
/// in `options`.
Result<OpenedLedger> OpenOrSalvage(DataDirectory* directory, const BlockPtr& genesis,
                                   const Ledger::Options& options, const Say& say,
                                   const AtStep& at_step = {});

/// Gives a node that has forgotten a new incarnation (R7), durably, and reports what it did. May be
/// called while the ledger is open, by a process that then writes nothing more and ends. The next
/// start creates a new ledger.
///
/// The identity gets its new incarnation first; then ledger, guard and mark are moved away. So a
/// crash in between leaves a ledger of another incarnation or a guard without a ledger, and both
/// are judged as forgotten again. Checkpoint files go with the ledger, whose pruned blocks they replace.
///
/// A start that finds no ledger takes yet another incarnation, so the message names the new one only if
/// the caller `makes_ledger` itself.
Status Forget(DataDirectory* directory, const std::string& reason, const Say& say,
              const AtStep& at_step = {}, bool makes_ledger = true);

/// For a sound ledger that holds less than the other nodes remember of this node: an old copy was
/// put in its place. Gives the node a new incarnation (R7), durably. The blocks stay readable where
/// they are, and the old promises no longer count. The calling process must write nothing more and
/// end. A crash in between leaves a directory that Forget handles.
Status BeginAnew(DataDirectory* directory, Ledger* ledger, const std::string& reason,
                 const Say& say);

}  // namespace cairn::storage
