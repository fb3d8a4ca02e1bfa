#pragma once
// The files of a data directory that `cairn verify` does not read on its walk through the chain.

#include <memory>
#include <string>

#include "base/common/status.h"
#include "storage/directory/data_directory.h"
#include "storage/state/state.h"

namespace cairn::offline {

/// Opens state/ or versions/ read-only, and verifies its checksums. Returns kNotFound if it does
/// not exist, and kIntegrity if it is damaged.
[[nodiscard]] Result<std::unique_ptr<storage::State>> OpenDerived(
    const storage::DataDirectory& directory, const std::string& name);

/// Returns kIntegrity for a damaged signing key, versions/ or ledger table, or a pending salvage.
[[nodiscard]] Status VerifyOtherFiles(const storage::DataDirectory& directory);

}  // namespace cairn::offline
