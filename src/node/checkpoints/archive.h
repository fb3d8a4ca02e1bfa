#pragma once
// `cairn server --archive DIR`: before the base moves, the blocks that it prunes are written to DIR as an
// archive file (formats/backup/format.h), `<first>-<last>.cairn`. Several nodes may share one DIR.

#include <cstddef>
#include <functional>
#include <string>

#include "base/common/status.h"
#include "base/common/types.h"
#include "storage/ledger/ledger.h"

namespace cairn::node {

/// For the start: makes the folder if it is missing, and writes a file there. Usage if that fails.
[[nodiscard]] Status CheckArchive(const std::string& folder);

/// Writes the blocks above the ledger's base up to `last`, the next base, durably. It takes long, so it
/// belongs on a thread of its own. It succeeds at once if the folder has that file already, and never
/// replaces a file with other blocks. After an error the base must stay; the message says why, and the call
/// may be repeated. `goes_on` gets the bytes since its last call; if it returns false, the result is
/// Unavailable. Requires: `last` is decided and durable; the base does not move meanwhile.
[[nodiscard]] Status WriteArchive(const std::string& folder, const storage::Ledger& ledger,
                                  Slot last, const std::function<bool(std::size_t bytes)>& goes_on);

}  // namespace cairn::node
