#pragma once
// Verifies and replays a series of backup files, for `cairn verify` and `cairn backup verify`.

#include <optional>
#include <string>
#include <vector>

#include "formats/backup/series_reader.h"

namespace cairn::offline {

struct BackupVerdict {
  backup::Summary series = {};
  Revision revision = 0;  ///< The store's revision after the last block.
};

/// Verifies the files, and fails like OpenBackupFiles and backup::SeriesReader. Replays a large
/// backup on disk (scratch_state.h). Writes progress and notes to stderr.
[[nodiscard]] Result<BackupVerdict> VerifyBackup(const std::vector<std::string>& paths,
                                                 const chain::TrustAnchors& trusted,
                                                 bool may_end_unsigned = false,
                                                 std::optional<Hash> known_cluster = {});

}  // namespace cairn::offline
