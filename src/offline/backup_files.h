#pragma once
// Backup files on a disk or on standard input, as sources for backup::SeriesReader.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "backup/format.h"
#include "common/status.h"

namespace cairn::offline {

struct InputFile {
  backup::Source source = {};
  std::optional<std::uint64_t> bytes = {};  ///< A pipe has no size.
};
/// One file, as in OpenBackupFiles. `verb`: the one that writes such files, for messages.
[[nodiscard]] Result<InputFile> OpenInputFile(const std::string& path, const std::string& verb);

struct BackupFiles {
  std::vector<backup::Source> sources = {};
  std::uint64_t bytes = 0;  ///< Of all files, for a display of progress; 0: not known.
};

/// "-" is standard input. A file is open only while it is read. Usage if a file does not exist, is a
/// directory or can't be read.
[[nodiscard]] Result<BackupFiles> OpenBackupFiles(const std::vector<std::string>& paths);

}  // namespace cairn::offline
