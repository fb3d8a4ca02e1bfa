#pragma once
// Opens backup and archive files, or standard input, as sources for backup::SeriesReader.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "formats/backup/format.h"

namespace cairn::offline {

struct InputFile {
  backup::Source source = {};
  std::optional<std::uint64_t> bytes = {};  ///< The file size; empty for a pipe.
};
/// Opens a file, or standard input for "-". Returns kUsage if it is unreadable, a directory or a
/// terminal. The message names the `kind` of file and its `producers` (commands).
[[nodiscard]] Result<InputFile> OpenInputFile(const std::string& path, const std::string& kind,
                                              const std::string& producers);

struct BackupFiles {
  std::vector<backup::Source> sources = {};
  std::uint64_t bytes = 0;  ///< Total size, for progress reports; 0 if unknown.
};

/// Returns true if the directory, or its subdirectory current/, has backups or archive files.
[[nodiscard]] bool HasBackups(const std::string& directory);

/// Opens the files in order; "-" is standard input. A file stays open from its first read until all
/// copies of its source are destroyed. Returns kUsage if a path is missing or unreadable.
///
/// A directory expands to its backups and archive files (backup_directory.h), or to those in its
/// subdirectory current/. It fails if that may omit later writes. If the next path is a backup,
/// archive files that end after it are skipped. Unless a later path covers them, that is an error
/// with `needs_all`, and otherwise gives a note on stderr.
[[nodiscard]] Result<BackupFiles> OpenBackupFiles(const std::vector<std::string>& paths,
                                                  bool needs_all = false);

}  // namespace cairn::offline
