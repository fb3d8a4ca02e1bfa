#include "cli/offline/backup_files.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <iostream>
#include <set>
#include <system_error>
#include <tuple>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/system/redact_path.h"
#include "cli/offline/file_source.h"
#include "formats/backup/frame_reader.h"
#include "storage/files/files.h"

namespace cairn::offline {
namespace {

constexpr Slot kUnknownLastSlot = ~Slot{0};
/// The subdirectory in which the cairn-backup service keeps its newest series.
constexpr char kCurrentSeriesDir[] = "current";

/// Returns the last slot of the backup, or kUnknownLastSlot if the path is not a backup.
Slot LastSlotOfBackup(const std::string& path) {
  const Result<std::string> front = PeekFile(path);
  const Result<backup::StartFrame> start =
      front.ok() ? backup::ReadFileStart(backup::MemorySource(path, front.value()))
                 : front.status();
  return start.ok() && !start->is_archive ? start->last : kUnknownLastSlot;
}

/// Returns the paths that a shell would list for *.cairn in `directory`.
std::vector<std::string> GlobBackups(const std::filesystem::path& directory) {
  std::vector<std::string> paths;
  if (const auto names = storage::ListNames(directory); names.ok()) {
    for (const std::string& name : names.value()) {
      if (name.ends_with(".cairn") && !name.starts_with('.')) {
        paths.push_back(directory / name);
      }
    }
  }
  return paths;
}

/// Appends the backups in `directory` to `paths`, ordered by their slots.
Status AppendSeries(const std::string& directory, std::vector<std::string>* paths) {
  std::vector<std::string> found =
      GlobBackups(std::filesystem::path(directory) / kCurrentSeriesDir);
  if (found.empty()) {
    found = GlobBackups(directory);
  } else {
    std::cerr << "note: reading only the newest series of " << directory << ", in "
              << kCurrentSeriesDir << "/\n";
  }
  std::set<std::tuple<Slot, Slot, std::string>> series;
  bool has_full = false;
  for (const std::string& path : found) {
    const Result<backup::StartFrame> start = backup::ReadFileStart(MakeFileSource(path));
    CAIRN_RETURN_IF_ERROR(start.status());
    if (start->first == 0 && std::exchange(has_full, true)) {
      return Status::Usage(directory + " has several full backups; name the files of one series");
    }
    series.emplace(start->last, start->first, path);
  }
  for (const auto& [last, first, path] : series) {
    paths->push_back(path);
  }
  return Status::Ok();
}

/// Replaces each directory by its archive files, skipping files that add no blocks.
Result<std::vector<std::string>> ExpandArchives(const std::vector<std::string>& named) {
  std::vector<std::string> paths;
  for (auto path = named.begin(); path != named.end(); ++path) {
    if (std::error_code ignored; *path == "-" || !std::filesystem::is_directory(*path, ignored)) {
      paths.push_back(*path);
      continue;
    }
    const Result<std::vector<ArchiveFile>> archive = ListArchive(*path);
    CAIRN_RETURN_IF_ERROR(archive.status());
    const Slot backup_last = path + 1 == named.end() ? kUnknownLastSlot : LastSlotOfBackup(path[1]);
    Slot last = 0;
    for (const ArchiveFile& file : archive.value()) {
      if (file.last > last && file.last <= backup_last) {
        paths.push_back(file.path);
        last = file.last;
      }
    }
    const Slot end = std::ranges::max(archive.value(), {}, &ArchiveFile::last).last;
    const auto has_the_rest = [end](const std::string& later) {
      return LastSlotOfBackup(later) >= end;
    };
    if (end > backup_last && std::none_of(path + 2, named.end(), has_the_rest)) {
      std::cerr << "note: " << *path << " reaches slot " << end << ", and " << path[1]
                << " only slot " << backup_last
                << ". The later archive files are left out; to include them, name the archive "
                   "after the backup, with --unsigned.\n";
    }
  }
  return paths;
}

}  // namespace

Result<InputFile> OpenInputFile(const std::string& path, const std::string& kind,
                                const std::string& producers) {
  const std::string wanted = "a file that " + producers + " wrote";
  struct stat info{};
  if (path == "-" && ::isatty(STDIN_FILENO) == 1) {
    return Status::Usage("standard input is a terminal; name a file, or pipe the " + kind + " in");
  }
  if (path == "-" ? ::fstat(STDIN_FILENO, &info) != 0
                  : ::stat(path.c_str(), &info) != 0 || ::access(path.c_str(), R_OK) != 0) {
    const int error = errno;
    return Status::Usage(
        storage::SystemError("read", system::RedactPath(path, path), error, "Name " + wanted + ".")
            .message());
  }
  if (S_ISDIR(info.st_mode)) {
    return Status::Usage(path + " is a directory; name " + wanted);
  }
  return InputFile{MakeFileSource(path),
                   S_ISREG(info.st_mode) ? std::optional(static_cast<std::uint64_t>(info.st_size))
                                         : std::nullopt};
}

Result<std::vector<ArchiveFile>> ListArchive(const std::string& directory) {
  const Result<std::vector<std::string>> names = storage::ListNames(directory);
  if (!names.ok()) {
    return Status::Usage(names.status().message());
  }
  std::vector<ArchiveFile> files;
  for (const std::string& name : names.value()) {
    if (const auto slots = backup::ParseArchiveName(name); slots && slots->second > 0) {
      files.push_back({slots->first, slots->second, std::filesystem::path(directory) / name});
    }
  }
  if (files.empty()) {
    return Status::Usage(directory +
                         " is a directory without archive files; name a file that `cairn backup` "
                         "wrote, a directory with one series of *.cairn files, or the directory of "
                         "`cairn server --archive`");
  }
  std::ranges::sort(files, {},
                    [](const ArchiveFile& file) { return std::tuple(file.first, ~file.last); });
  return files;
}

bool HasBackups(const std::string& directory) {
  return !directory.empty() && (!GlobBackups(directory).empty() ||
                                !GlobBackups(directory + "/" + kCurrentSeriesDir).empty());
}

Result<BackupFiles> OpenBackupFiles(const std::vector<std::string>& paths) {
  if (std::ranges::count(paths, "-") > 1) {
    return Status::Usage("standard input can be read only once; join the files with `cat`");
  }
  std::vector<std::string> named;
  for (const std::string& path : paths) {
    if (path == "-" || !HasBackups(path) || ListArchive(path).ok()) {
      named.push_back(path);
    } else if (Status listed = AppendSeries(path, &named); !listed.ok()) {
      return listed;
    }
  }
  const Result<std::vector<std::string>> expanded = ExpandArchives(named);
  CAIRN_RETURN_IF_ERROR(expanded.status());
  BackupFiles files;
  bool sizes_known = true;
  for (const std::string& path : expanded.value()) {
    Result<InputFile> file = OpenInputFile(path, "backup", "`cairn backup`");
    CAIRN_RETURN_IF_ERROR(file.status());
    sizes_known = sizes_known && file->bytes;
    files.bytes = sizes_known ? files.bytes + *file->bytes : 0;
    files.sources.push_back(std::move(file).value().source);
  }
  return files;
}

}  // namespace cairn::offline
