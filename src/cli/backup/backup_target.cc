#include "cli/backup/backup_target.h"

#include <filesystem>
#include <fstream>
#include <system_error>

#include "base/common/coding.h"
#include "base/common/return_if_error.h"
#include "base/text/text.h"
#include "cli/offline/backup_files.h"
#include "cli/offline/file_source.h"
#include "formats/backup/frame_reader.h"

namespace cairn::cli {
namespace {

Status StillNeededError(const std::string& file) {
  return Status::Usage("an incremental backup does not replace " + file +
                       ", because a restore needs that file, too; name another one, or remove it "
                       "if you no longer need its series");
}

/// Returns the file's first bytes, up to the length of backup::kMagic.
std::string ReadMagicBytes(const std::string& file) {
  std::string magic(backup::kMagic.size(), '\0');
  std::ifstream stream(file, std::ios::binary);
  magic.resize(static_cast<std::size_t>(stream.read(magic.data(), std::ssize(magic)).gcount()));
  return magic;
}

/// Returns kUsage if the temporary file would overwrite anything but an earlier run's leftover.
Status CheckDraftPath(const std::string& file, const std::string& after) {
  const std::string draft = file + ".new";
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(draft, ignored)) {
    return Status::Ok();
  }
  const std::string magic = ReadMagicBytes(draft);
  // A power loss can leave zeros.
  const bool is_draft =
      backup::kMagic.starts_with(magic) || magic.find_first_not_of('\0') == std::string::npos;
  return is_draft && !std::filesystem::equivalent(draft, after, ignored)
             ? Status::Ok()
             : Status::Usage(draft + " is in the way: the backup is written under that name " +
                             "first; name another file, or move it away");
}

/// Returns 0 if the backup has no base, or if its second frame is unreadable.
Slot ReadBaseSlot(const std::string& file) {
  backup::FrameReader frames(offline::MakeFileSource(file));
  const auto start = frames.Next();
  const auto second = start.ok() ? frames.Next() : start;
  return second.ok() && second.value() && second.value()->kind == backup::FrameKind::kBase
             ? Reader(second.value()->content).U64()
             : 0;
}

Result<BackupTarget> InspectBackupTarget(const std::string& file, const std::string& after) {
  namespace fs = std::filesystem;
  std::error_code ignored;
  if (!fs::exists(file, ignored)) {
    return BackupTarget{file};
  }
  if (!fs::is_regular_file(file, ignored)) {
    return Status::Usage(file + " is not a regular file; name a file, or - for standard output");
  }
  if (fs::equivalent(file, after, ignored)) {
    return StillNeededError(file);
  }
  const Result<offline::BackupFiles> files = offline::OpenBackupFiles({file});
  CAIRN_RETURN_IF_ERROR(files.status());
  if (files->bytes > 0 && ReadMagicBytes(file) != backup::kMagic) {
    return Status::Usage(file + " exists and is not a backup; name another file, or remove it");
  }
  const fs::path link_target = fs::is_symlink(file, ignored) ? fs::canonical(file, ignored) : "";
  BackupTarget target{link_target.empty() ? file : link_target.string()};
  const Result<backup::StartFrame> start = backup::ReadFileStart(files->sources.front());
  if (!start.ok() && start.status().code() != Code::kIntegrity) {
    return start.status();
  }
  if (start.ok() && start->is_archive) {
    return Status::Usage(file + " is an archive file; name another file, or move it away");
  }
  if (start.ok()) {
    target.existing = start.value();
    target.existing_base = ReadBaseSlot(file);
  }
  return target;
}

}  // namespace

Result<BackupTarget> ResolveBackupTarget(const std::string& file, const std::string& after) {
  const Result<BackupTarget> target = InspectBackupTarget(file, after);
  const Status status = target.ok() ? CheckDraftPath(target->path, after) : target.status();
  return status.ok() ? target : status;
}

Status CheckReplaceable(const BackupTarget& target, const backup::StartFrame& next) {
  if (!target.existing) {
    return Status::Ok();
  }
  if (target.existing->form_block_hash != next.form_block_hash) {
    return Status::Usage(target.path + " is a backup of another cluster, named " +
                         text::Quote(target.existing->name) +
                         "; name another file, or move it away");
  }
  if (target.existing->last > next.last) {
    return Status::Usage(target.path + " reaches further than the cluster, up to slot " +
                         text::CountText(target.existing->last) +
                         ": it is from before a restore; name another file, or move it away");
  }
  return target.existing->first < next.first ? StillNeededError(target.path) : Status::Ok();
}

Status CheckKeepsPrunedBlocks(const BackupTarget& target, Slot base) {
  if (!target.existing || base <= target.existing_base || base < target.existing->first) {
    return Status::Ok();
  }
  return Status::Usage(target.path +
                       " has blocks that the cluster has pruned, and may be their only copy; name "
                       "another file, or remove it if you no longer need that history");
}

}  // namespace cairn::cli
