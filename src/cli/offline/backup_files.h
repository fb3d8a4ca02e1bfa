#pragma once
// Backup files on a disk or on standard input, as sources for backup::SeriesReader.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "formats/backup/format.h"

namespace cairn::offline {

struct InputFile {
  backup::Source source = {};
  std::optional<std::uint64_t> bytes = {};  ///< A pipe has no size.
};
/// One file, as in OpenBackupFiles. For messages: `kind` is what the file is, and `makers` the commands that
/// write such files.
[[nodiscard]] Result<InputFile> OpenInputFile(const std::string& path, const std::string& kind,
                                              const std::string& makers);

struct BackupFiles {
  std::vector<backup::Source> sources = {};
  std::uint64_t bytes = 0;  ///< Of all files, for a display of progress; 0: not known.
};

/// Returns true if the directory, or its subdirectory current/, has backups or archive files.
[[nodiscard]] bool HoldsBackups(const std::string& directory);

/// "-" is standard input. A directory stands for its archive files, as far as a backup that is named behind it
/// reaches; a note on standard error says if it has more than all later files. A file is open from its first read
/// until its source and all copies of that are gone. Usage if a file does not exist or can't be read, or if a
/// directory has no such files. A directory without archive files is replaced by the series of backups in its
/// subdirectory current/, or else by its own.
[[nodiscard]] Result<BackupFiles> OpenBackupFiles(const std::vector<std::string>& paths);

struct ArchiveFile {
  Slot first = 0;
  Slot last = 0;
  std::string path = {};
};
/// By their names; ascending by the first slot, and then the longer one first. Usage if there is none.
[[nodiscard]] Result<std::vector<ArchiveFile>> ListArchive(const std::string& directory);

}  // namespace cairn::offline
