#include "offline/backup_files.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <iostream>
#include <system_error>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/system/redact_path.h"
#include "formats/backup/frame_reader.h"
#include "offline/backup_directory.h"
#include "offline/file_source.h"
#include "storage/files/files.h"

namespace cairn::offline {
namespace {

constexpr Slot kUnknownLastSlot = ~Slot{0};
/// The subdirectory in which the cairn-backup service keeps its newest series.
constexpr char kCurrentSeriesDir[] = "current";
/// Covers a layout such as YEAR/MONTH/DAY/HOUR, and ends cycles of symbolic links.
constexpr int kMaxSubdirectoryDepth = 4;

/// Returns the last slot of the backup, or kUnknownLastSlot if the path is not a backup.
Slot LastSlotOfBackup(const std::string& path) {
  const Result<std::string> front = PeekFile(path);
  const Result<backup::StartFrame> start =
      front.ok() ? backup::ReadFileStart(backup::MemorySource(path, front.value()))
                 : front.status();
  return start.ok() && !start->is_archive ? start->last : kUnknownLastSlot;
}

/// Returns kUsage if the directory, or one up to `depth` levels below, has a backup after `newest`.
Status CheckNoLaterBackup(const BackupDirectory& directory, const SeriesFile& newest, int depth) {
  for (const auto& [path, start] : directory.files) {
    if (!start.is_archive && start.form_block_hash == newest.start.form_block_hash &&
        start.last > newest.start.last) {
      return Status::Usage(path + " has later blocks than " + newest.path +
                           ", but is in another directory; name the files of one series");
    }
  }
  for (std::size_t i = 0; depth > 0 && i < directory.subdirectories.size(); ++i) {
    CAIRN_RETURN_IF_ERROR(
        CheckNoLaterBackup(ScanBackupDirectory(directory.subdirectories[i]), newest, depth - 1));
  }
  return Status::Ok();
}

/// Returns the directory's files in reading order, without archive files that add no blocks.
Result<std::vector<SeriesFile>> OrderSeries(const BackupDirectory& directory) {
  std::vector<SeriesFile> series;
  const SeriesFile* archive = nullptr;
  const SeriesFile& first = directory.files.front();
  for (const SeriesFile& file : directory.files) {
    const backup::StartFrame& start = file.start;
    if (start.first == 0 && start != first.start && !directory.has_archive) {
      return Status::Usage("there are several full backups, " + first.path + " and " + file.path +
                           "; name the files of one series");
    }
    // The reader rejects a file of another cluster. A damaged file names no cluster.
    if (!start.is_archive || archive == nullptr || start.last > archive->start.last ||
        (!start.name.empty() && start.form_block_hash != archive->start.form_block_hash)) {
      series.push_back(file);
      archive = start.is_archive ? &file : archive;
    }
  }
  std::ranges::stable_sort(series, {}, [](const SeriesFile& file) {
    return std::pair(file.start.last, file.start.is_archive);
  });
  return series;
}

/// Returns the series in `path`. `is_end` means that no other argument continues the series.
Result<std::vector<SeriesFile>> ListSeries(const std::string& path, bool is_end) {
  const BackupDirectory own = ScanBackupDirectory(path);
  const BackupDirectory current =
      ScanBackupDirectory(std::filesystem::path(path) / kCurrentSeriesDir);
  const bool is_job = !own.has_archive && current.has_backups;
  const BackupDirectory& directory = is_job ? current : own;
  if (is_job) {
    std::cerr << "note: reading only the newest series of " << path << ", in " << kCurrentSeriesDir
              << "/\n";
  }
  CAIRN_RETURN_IF_ERROR(directory.problem);
  if (directory.files.empty()) {
    return Status::Usage(path +
                         " is a directory without backups or archive files; name what `cairn "
                         "backup` or `cairn server --archive` wrote");
  }
  Result<std::vector<SeriesFile>> series = OrderSeries(directory);
  if (series.ok() && is_end) {
    // The job's other subdirectories may hold the writes that a restore has dropped.
    CAIRN_RETURN_IF_ERROR(CheckNoLaterBackup(own, series->back(), 0));
    CAIRN_RETURN_IF_ERROR(CheckNoLaterBackup(directory, series->back(), kMaxSubdirectoryDepth));
  }
  return series;
}

/// Replaces each directory by those of its files that no other argument names.
Result<std::vector<std::string>> ExpandDirectories(const std::vector<std::string>& named,
                                                   bool needs_all) {
  std::vector<std::string> paths;
  std::error_code ignored;
  for (auto path = named.begin(); path != named.end(); ++path) {
    if (*path == "-" || !std::filesystem::is_directory(*path, ignored)) {
      paths.push_back(*path);
      continue;
    }
    const Result<std::vector<SeriesFile>> series = ListSeries(*path, path + 1 == named.end());
    CAIRN_RETURN_IF_ERROR(series.status());
    const Slot backup_last = path + 1 == named.end() ? kUnknownLastSlot : LastSlotOfBackup(path[1]);
    Slot end = 0;
    for (const SeriesFile& file : series.value()) {
      const auto is_same = [&](const std::string& other) {
        return std::filesystem::equivalent(file.path, other, ignored);
      };
      if (file.start.is_archive && file.start.last > backup_last) {
        end = file.start.last;
      } else if (std::ranges::none_of(named, is_same)) {
        paths.push_back(file.path);
      }
    }
    const auto has_the_rest = [end](const std::string& later) {
      return LastSlotOfBackup(later) >= end;
    };
    if (end > backup_last && std::none_of(path + 2, named.end(), has_the_rest)) {
      const std::string gap = *path + " reaches slot " + std::to_string(end) + ", and " + path[1] +
                              " only slot " + std::to_string(backup_last) +
                              ". The later archive files are left out; to include them, name the "
                              "archive after the backup, with --unsigned";
      if (needs_all) {
        return Status::Usage(gap + ". To do without them, pass --at " +
                             std::to_string(backup_last));
      }
      std::cerr << "note: " << gap << ".\n";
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

bool HasBackups(const std::string& directory) {
  return !directory.empty() &&
         (ScanBackupDirectory(directory).has_backups ||
          ScanBackupDirectory(directory + "/" + kCurrentSeriesDir).has_backups);
}

Result<BackupFiles> OpenBackupFiles(const std::vector<std::string>& paths, bool needs_all) {
  if (std::ranges::count(paths, "-") > 1) {
    return Status::Usage("standard input can be read only once; join the files with `cat`");
  }
  const Result<std::vector<std::string>> expanded = ExpandDirectories(paths, needs_all);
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
