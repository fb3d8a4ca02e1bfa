#pragma once
// The startup steps that convert the data directory of an older release. Releases up to 0.3 kept
// large blocks outside RocksDB (storage/ledger/block_files.h), and large values outside the state
// (external_values.h). With nothing to migrate, the steps only list a folder and read one row.

#include <cstdint>

#include "base/common/status.h"
#include "storage/directory/data_directory.h"
#include "storage/ledger/ledger.h"
#include "storage/state/state.h"

namespace cairn::storage {

/// Runs Ledger::MigrateBlockFiles, and logs its progress.
[[nodiscard]] Status MigrateLedger(const DataDirectory& directory, Ledger* ledger, const Say& log);

/// Returns the total size of the values that are stored outside the state. If there are none,
/// updates the state's format version, so that later startups skip the scan.
[[nodiscard]] Result<std::uint64_t> FindExternalValues(State* state, const Say& log);

/// Verifies all blocks from the base to the tip, except known holes. Returns kIntegrity for damage.
[[nodiscard]] Status VerifyChain(const Ledger& ledger, const Say& log);

/// Returns the free bytes needed to rebuild the state with `external_bytes` of additional values.
[[nodiscard]] std::uint64_t SpaceToRebuildState(const DataDirectory& directory,
                                                std::uint64_t external_bytes);

}  // namespace cairn::storage
