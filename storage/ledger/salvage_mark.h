#pragma once
// The salvage mark is a file that makes a node salvage its ledger at the next startup (salvage.h).

#include <cstddef>
#include <string>

#include "base/common/status.h"

namespace cairn::storage {

/// The name of the file in the data directory. The file contains the reason.
inline constexpr const char* kSalvageMarkFile = "salvage";
inline constexpr std::size_t kMaxSalvageReasonBytes = std::size_t{64} << 10;

/// Durably writes the mark. Called when a read, a check or a compaction finds damage. The process
/// should exit soon; the next startup reports `reason`.
Status MarkForSalvage(const std::string& directory, const std::string& reason);

}  // namespace cairn::storage
