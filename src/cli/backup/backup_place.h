#pragma once
// Decides whether a new backup may take the place of a file. Neither a slip of the hand nor a job that runs
// on after a disaster may cost a file that the new backup does not make up for.

#include <optional>
#include <string>

#include "formats/backup/format.h"

namespace cairn::cli {

struct BackupPlace {
  std::string path = {};  ///< Of the file itself, if the name is a symbolic link.
  /// Of the backup that is there, if its first frame can be read.
  std::optional<backup::Start> holds = {};
};

/// Usage if `file` or `file`.new exists and is no backup, or is the one that the new backup continues
/// (`after`).
[[nodiscard]] Result<BackupPlace> FindBackupPlace(const std::string& file,
                                                  const std::string& after);
/// Usage if the backup that is there is of another cluster or reaches further, or if it begins before
/// the new one.
[[nodiscard]] Status CheckReplaceable(const BackupPlace& place, const backup::Start& next);

}  // namespace cairn::cli
