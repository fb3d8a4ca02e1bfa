#pragma once
// Implements `cairn server --archive DIR`. Before the base moves, the blocks to be pruned are
// written to DIR/<first>-<last>.cairn (formats/backup/format.h). Nodes may share one DIR.

#include <cstddef>
#include <functional>
#include <string>

#include "base/common/status.h"
#include "base/common/types.h"
#include "storage/ledger/ledger.h"

namespace cairn::node {

/// Creates the folder if needed and writes a test file. Returns kUsage if either fails.
[[nodiscard]] Status PrepareArchiveFolder(const std::string& folder);

/// Durably archives the blocks above the ledger's base up to `last`, the next base. This is slow,
/// so call it on a background thread. If the file already exists, it is verified and never
/// replaced. After an error the base must not move; the call may be retried. `on_progress` gets the
/// bytes since its last call, and returns false to cancel with kUnavailable.
/// Requires: `last` is decided and durable, and the base does not move during the call.
[[nodiscard]] Status WriteArchive(const std::string& folder, const storage::Ledger& ledger,
                                  Slot last,
                                  const std::function<bool(std::size_t bytes)>& on_progress);

}  // namespace cairn::node
