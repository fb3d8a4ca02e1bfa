#pragma once
// The steps of a start that convert the data directory of an older release. Releases up to 0.3 kept large
// blocks outside RocksDB (storage/ledger/block_files.h), and large values outside the state
// (placed_values.h). If there is nothing to migrate, these functions list one folder and read one row.

#include <cstdint>

#include "base/common/status.h"
#include "storage/directory/data_directory.h"
#include "storage/ledger/ledger.h"
#include "storage/state/state.h"

namespace cairn::storage {

/// Runs Ledger::MigrateBlockFiles, and logs its progress.
[[nodiscard]] Status MigrateLedger(const DataDirectory& directory, Ledger* ledger, const Say& log);

/// Returns the total length of the values that the state lacks. If there are none, it records that in
/// the state, so that no later start looks for them.
[[nodiscard]] Result<std::uint64_t> FindPlacedValues(State* state, const Say& log);

/// Verifies all blocks from the base to the tip, except known holes. Returns kIntegrity for damage.
[[nodiscard]] Status VerifyChain(const Ledger& ledger, const Say& log);

/// Returns the free space that a rebuild of the state needs for `placed_bytes` of additional values.
[[nodiscard]] std::uint64_t SpaceToRebuildState(const DataDirectory& directory,
                                                std::uint64_t placed_bytes);

}  // namespace cairn::storage
