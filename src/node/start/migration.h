#pragma once
// Migrates a data directory in which an older release kept large blocks outside RocksDB, and large
// values outside the state. The older release can still run on the result, and its directory is then
// migrated again. If there is nothing to migrate, these functions list one folder and read one row.

#include <cstdint>
#include <functional>
#include <string>

#include "base/common/status.h"
#include "node/durable_state.h"

namespace cairn::start {

using LogLine = std::function<void(const std::string& line)>;

/// Runs Ledger::MigrateBlockFiles, and logs its progress.
[[nodiscard]] Status MigrateLedger(node::DurableState* durable, const LogLine& log);

/// Returns the total length of the values that the open state lacks (storage/state/placed_values.h).
/// If there are none, it records that in the state, so that no later start looks for them.
[[nodiscard]] Result<std::uint64_t> FindPlacedValues(node::DurableState* durable,
                                                     const LogLine& log);

/// Verifies all blocks from the base to the tip, except known holes. Returns kIntegrity for damage.
[[nodiscard]] Status VerifyChain(const storage::Ledger& ledger, const LogLine& log);

/// Logs that the state will be rebuilt. Returns kOther instead if the disk has too little free space for
/// `placed_bytes` of additional values.
[[nodiscard]] Status BeginStateMigration(const storage::DataDirectory& directory,
                                         std::uint64_t placed_bytes, const LogLine& log);

}  // namespace cairn::start
