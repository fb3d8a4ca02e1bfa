#pragma once
// Finds the backups and archive files in a directory by their first bytes.

#include <string>
#include <vector>

#include "base/common/status.h"
#include "formats/backup/format.h"

namespace cairn::offline {

struct SeriesFile {
  std::string path = {};
  backup::StartFrame start = {};
};

struct BackupDirectory {
  std::vector<SeriesFile> files = {};  ///< Ascending by first slot, longest first.
  std::vector<std::string> subdirectories = {};
  /// Is not ok if the directory is unreadable, or an unreadable file in it may be a backup.
  Status problem = {};
  bool has_backups = false;  ///< There are `files`, or unreadable files named *.cairn.
  bool has_archive = false;  ///< One of `files` is an archive file.
};

/// Follows symbolic links. Skips unfinished drafts, and files that can't be a backup.
[[nodiscard]] BackupDirectory ScanBackupDirectory(const std::string& directory);

}  // namespace cairn::offline
