#pragma once
// The file that asks the next start of a node to salvage its ledger (salvage.h).

#include <cstddef>
#include <string>

#include "base/common/status.h"

namespace cairn::storage {

/// The file's name in the data directory. Its text gives the reason.
inline constexpr const char* kSalvageMark = "salvage";
/// The limit of the text.
inline constexpr std::size_t kMaxSalvageReasonBytes = std::size_t{64} << 10;

/// Asks the next start, durably, to salvage the ledger. Called when a read, a check or a compaction
/// meets damage. The process should end soon; the next one reports `reason`.
Status MarkForSalvage(const std::string& directory, const std::string& reason);

}  // namespace cairn::storage
