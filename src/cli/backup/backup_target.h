#pragma once
// Decides whether a new backup may overwrite a file. Neither a typo nor a job that keeps running
// after a disaster may destroy a file that the new backup does not supersede.

#include <optional>
#include <string>

#include "formats/backup/format.h"

namespace cairn::cli {

struct BackupTarget {
  std::string path = {};  ///< If the given name is a symbolic link, the file that it points to.
  /// The first frame of the backup that exists at `path`, if that frame is readable.
  std::optional<backup::StartFrame> existing = {};
  Slot existing_base = 0;  ///< The slot of that backup's base; 0 if it has none.
};

/// Inspects `file`. Returns kUsage if it or `file`.new exists and is not a backup, or is `after`,
/// the file that the new backup continues.
[[nodiscard]] Result<BackupTarget> ResolveBackupTarget(const std::string& file,
                                                       const std::string& after);
/// Returns kUsage if the existing backup belongs to another cluster, or if it ends after or begins
/// before `next`.
[[nodiscard]] Status CheckReplaceable(const BackupTarget& target, const backup::StartFrame& next);
/// Returns kUsage if the existing backup has blocks that a new one with this base would lack.
[[nodiscard]] Status CheckKeepsPrunedBlocks(const BackupTarget& target, Slot base);

}  // namespace cairn::cli
