#pragma once
// Writes the files that have lost their names (tracked_files.h) again from their descriptors.

#include "base/common/status.h"

namespace cairn::storage {

/// Durably restores the lost files, and moves whatever has taken their names to quarantine/.
/// Changes nothing if the directory was moved, unmounted or wiped, or another process uses it.
///
/// After a success with lost files, the directory is as after a crash. The databases still write to
/// the old files, so the caller must end or restart the process. Requires: no commit is running.
Status RestoreLostFiles();

}  // namespace cairn::storage
