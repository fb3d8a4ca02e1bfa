#pragma once
// The files of a data directory that `cairn verify` does not read on its walk through the chain.

#include <memory>
#include <string>

#include "base/common/status.h"
#include "storage/directory/data_directory.h"
#include "storage/state/state.h"

namespace cairn::offline {

/// Opens state/ or versions/ for reading, and compares all of its checksums. NotFound if there is
/// none; Integrity if it is damaged.
[[nodiscard]] Result<std::unique_ptr<storage::State>> OpenDerived(
    const storage::DataDirectory& directory, const std::string& name);

/// Integrity if the signing key, versions/ or a table of the ledger is damaged, or if a salvage is due.
[[nodiscard]] Status VerifyOtherFiles(const storage::DataDirectory& directory);

}  // namespace cairn::offline
