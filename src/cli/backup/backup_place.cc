#include "cli/backup/backup_place.h"

#include <filesystem>
#include <fstream>
#include <system_error>

#include "base/common/return_if_error.h"
#include "base/text/text.h"
#include "cli/offline/backup_files.h"
#include "formats/backup/frame_reader.h"

namespace cairn::cli {
namespace {

Status StillNeeded(const std::string& file) {
  return Status::Usage("an incremental backup does not replace " + file +
                       ", because a restore needs that file, too; name another one, or remove it "
                       "if you no longer need its series");
}

/// Returns the file's first bytes, up to the length of backup::kMagic.
std::string FrontOfFile(const std::string& file) {
  std::string front(backup::kMagic.size(), '\0');
  std::ifstream stream(file, std::ios::binary);
  front.resize(static_cast<std::size_t>(stream.read(front.data(), std::ssize(front)).gcount()));
  return front;
}

/// Returns kUsage if the temporary file would overwrite anything but an earlier run's leftover.
Status CheckDraftPlace(const std::string& file, const std::string& after) {
  const std::string draft = file + ".new";
  std::error_code unknown;
  if (!std::filesystem::is_regular_file(draft, unknown)) {
    return Status::Ok();
  }
  const std::string front = FrontOfFile(draft);
  // A power loss can leave zeros.
  const bool is_draft =
      backup::kMagic.starts_with(front) || front.find_first_not_of('\0') == std::string::npos;
  return is_draft && !std::filesystem::equivalent(draft, after, unknown)
             ? Status::Ok()
             : Status::Usage(draft + " is in the way: the backup is written under that name " +
                             "first; name another file, or move it away");
}

Result<BackupPlace> LookAtBackupPlace(const std::string& file, const std::string& after) {
  namespace fs = std::filesystem;
  std::error_code unknown;
  if (!fs::exists(file, unknown)) {
    return BackupPlace{file};
  }
  if (!fs::is_regular_file(file, unknown)) {
    return Status::Usage(file + " is not a regular file; name a file, or - for standard output");
  }
  if (fs::equivalent(file, after, unknown)) {
    return StillNeeded(file);
  }
  const Result<offline::BackupFiles> files = offline::OpenBackupFiles({file});
  CAIRN_RETURN_IF_ERROR(files.status());
  if (files->bytes > 0 && FrontOfFile(file) != backup::kMagic) {
    return Status::Usage(file + " exists and is not a backup; name another file, or remove it");
  }
  const fs::path target = fs::is_symlink(file, unknown) ? fs::canonical(file, unknown) : "";
  BackupPlace place{target.empty() ? file : target.string()};
  const Result<backup::Start> start = backup::ReadFileStart(files->sources.front());
  if (!start.ok() && start.status().code() != Code::kIntegrity) {
    return start.status();
  }
  if (start.ok() && start->is_archive) {
    return Status::Usage(file + " is an archive file; name another file, or move it away");
  }
  if (start.ok()) {
    place.holds = start.value();
  }
  return place;
}

}  // namespace

Result<BackupPlace> FindBackupPlace(const std::string& file, const std::string& after) {
  const Result<BackupPlace> place = LookAtBackupPlace(file, after);
  const Status status = place.ok() ? CheckDraftPlace(place->path, after) : place.status();
  return status.ok() ? place : status;
}

Status CheckReplaceable(const BackupPlace& place, const backup::Start& next) {
  if (!place.holds) {
    return Status::Ok();
  }
  if (place.holds->formed != next.formed) {
    return Status::Usage(place.path + " is a backup of another cluster, named " +
                         text::Quote(place.holds->name) + "; name another file, or move it away");
  }
  if (place.holds->last > next.last) {
    return Status::Usage(place.path + " reaches further than the cluster, up to slot " +
                         text::CountText(place.holds->last) +
                         ": it is from before a restore; name another file, or move it away");
  }
  return place.holds->first < next.first ? StillNeeded(place.path) : Status::Ok();
}

}  // namespace cairn::cli
