#include "offline/backup_directory.h"

#include <fcntl.h>
#include <sys/file.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <set>
#include <system_error>
#include <tuple>

#include "formats/backup/frame_reader.h"
#include "offline/file_source.h"
#include "storage/files/files.h"

namespace cairn::offline {
namespace {

/// Returns true for the temporary file of a storage::AtomicFileWriter that runs or was killed.
bool IsUnfinishedDraft(const std::string& path) {
  if (!path.ends_with(".new") || IsPipe(path)) {
    return false;
  }
  if (!backup::ReadFileEnd(MakeFileSource(path), [](std::uint64_t) {}).ok()) {
    return true;
  }
  const storage::FileDescriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  return !file.valid() || (::flock(file.get(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK);
}

/// Returns true if a damaged, compressed or encrypted backup may begin with these bytes.
bool MayBeginBackup(std::string_view front) {
  const auto begins = [front](std::initializer_list<std::string_view> signatures) {
    return std::ranges::any_of(signatures, [front](auto each) { return front.starts_with(each); });
  };
  // These are UTF-16 text, PDF, executables, and OpenPGP's signatures, one of which begins like PNG.
  if (front.empty() || begins({"\xff\xfe", "%PDF", "\177ELF", "\x88", "\x89", "\xc2"})) {
    return false;
  }
  // The last two signatures are those of `openssl enc` and of a backup, in base64.
  return begins({"-----BEGIN PGP MESSAGE", "-----BEGIN AGE", "U2FsdGVkX1", "Y2Fpcm5iYW"}) ||
         backup::kMagic.starts_with(front) ||
         std::ranges::any_of(front, [](unsigned char byte) { return byte < '\a'; });
}

}  // namespace

BackupDirectory ScanBackupDirectory(const std::string& directory) {
  const Result<std::vector<std::string>> names = storage::ListNames(directory);
  if (!names.ok()) {
    return {.problem = Status::Usage(names.status().message())};
  }
  BackupDirectory found;
  std::set<std::filesystem::path> endings = {".cairn"};
  std::vector<std::tuple<std::filesystem::path, Status, bool>> unreadable;
  for (const std::string& name : names.value()) {
    const std::filesystem::path path = std::filesystem::path(directory) / name;
    const bool is_hidden = name.starts_with('.');
    if (std::error_code ignored; std::filesystem::is_directory(path, ignored)) {
      if (!is_hidden) {
        found.subdirectories.push_back(path);
      }
      continue;
    }
    if (IsUnfinishedDraft(path)) {
      continue;
    }
    const Result<std::string> front = IsPipe(path) ? std::string() : PeekFile(path);
    const Result<backup::StartFrame> start =
        front.ok() ? backup::ReadFileStart(backup::MemorySource(path, front.value()))
                   : front.status();
    if (start.ok()) {
      found.files.push_back({path, start.value()});
      endings.insert(path.extension());
    } else if (const auto slots = backup::ParseArchiveName(name);
               slots && slots->first < slots->second) {
      // The reader reports the damage, unless other files have these blocks.
      found.files.push_back(
          {path, {.first = slots->first, .last = slots->second, .is_archive = true}});
    } else if (!is_hidden) {
      unreadable.emplace_back(path, start.status(), !front.ok() || MayBeginBackup(front.value()));
    }
  }
  endings.erase("");
  found.has_backups = !found.files.empty();
  found.has_archive = std::ranges::any_of(
      found.files, [](const SeriesFile& file) { return file.start.is_archive; });
  for (const auto& [path, error, may_be_backup] : unreadable) {
    // An empty file or an error message may have replaced a backup, which only its name shows.
    const bool has_backup_name = endings.contains(path.extension());
    found.has_backups = found.has_backups || has_backup_name;
    if (may_be_backup || has_backup_name) {
      found.problem = Status(has_backup_name ? error.code() : Code::kUsage,
                             "a file in " + directory +
                                 " may hold later writes. If it is no backup, move "
                                 "it away, or name the files of the series. " +
                                 error.message());
    }
  }
  std::ranges::sort(found.files, {}, [](const SeriesFile& file) {
    return std::tuple(file.start.first, ~file.start.last, file.path);
  });
  return found;
}

}  // namespace cairn::offline
