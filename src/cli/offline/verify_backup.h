#pragma once
// For `cairn verify`: reads a series of backup files with all checks, and replays its blocks.

#include <string>
#include <vector>

#include "formats/backup/series_reader.h"

namespace cairn::offline {

struct BackupVerdict {
  backup::Summary series = {};
  Revision revision = 0;  ///< Of the store after the last block.
};

/// Errors are those of OpenBackupFiles and of backup::SeriesReader. A large backup is replayed on a disk
/// (scratch_state.h). Progress and notes go to standard error.
[[nodiscard]] Result<BackupVerdict> VerifyBackup(const std::vector<std::string>& paths,
                                                 const chain::Trusted& trusted,
                                                 bool may_end_unsigned = false);

}  // namespace cairn::offline
