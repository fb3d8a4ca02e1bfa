#include "node/checkpoints/archive.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>

#include "base/common/limits.h"
#include "base/common/return_if_error.h"
#include "base/system/clock.h"
#include "core/chain/block_format.h"
#include "formats/backup/file_writer.h"
#include "formats/backup/frame_reader.h"
#include "storage/files/atomic_file_writer.h"
#include "storage/files/files.h"

namespace cairn::node {
namespace {

using ArchiveProgress = std::function<bool(std::size_t bytes)>;

constexpr std::string_view kArchiveDraftSuffix = ".new";

Status ArchiveCancelled() { return Status::Unavailable("the writing of the archive was stopped."); }

/// Deletes the drafts that no process has locked.
void RemoveArchiveDrafts(const std::string& folder) {
  const auto names = storage::ListFiles(folder, kArchiveDraftSuffix);
  for (std::string name : names.ok() ? names.value() : std::vector<std::string>()) {
    name.resize(name.size() - kArchiveDraftSuffix.size());
    if (backup::ParseArchiveName(name)) {
      (void)storage::AtomicFileWriter::Create(folder + "/" + name);
    }
  }
}

Result<backup::StartFrame> MakeArchiveStart(const storage::Ledger& ledger, Slot last) {
  const Result<BlockPtr> genesis = ledger.ReadDecided(0);
  const Result<BlockPtr> block_1 = genesis.ok() ? ledger.ReadDecided(1) : genesis;
  const Result<BlockPtr> base_block = block_1.ok() ? ledger.ReadDecided(ledger.base()) : block_1;
  const auto cluster = base_block.ok() ? chain::ReadGenesis(*genesis.value()) : base_block.status();
  CAIRN_RETURN_IF_ERROR(cluster.status());
  const Slot base = base_block.value()->slot();
  return backup::StartFrame{.name = cluster->name,
                            .form_block_hash = block_1.value()->hash,
                            .first = base == 0 ? 0 : base + 1,
                            .parent = base == 0 ? Hash() : base_block.value()->hash,
                            .last = last,
                            .is_archive = true};
}

/// Returns kIntegrity unless the file is intact, matches `start` and ends with the block `newest`.
Status CheckArchiveFile(const std::string& path, const backup::StartFrame& start,
                        const Hash& newest, const ArchiveProgress& on_progress) {
  const storage::FileDescriptor file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  if (!file.valid()) {
    return storage::SystemError("open", path, errno);
  }
  const auto read = [&](std::span<char> buffer) -> Result<std::size_t> {
    const ssize_t count = ::read(file.get(), buffer.data(), buffer.size());
    if (count < 0) {
      return storage::SystemError("read", path, errno);
    }
    const auto bytes = static_cast<std::size_t>(count);
    return on_progress(bytes) ? Result<std::size_t>(bytes) : ArchiveCancelled();
  };
  const Result<backup::FileEnd> end = backup::ReadFileEnd({path, read}, [](std::uint64_t) {});
  if (end.ok() ? end->start == start && end->hash == newest
               : end.status().code() != Code::kIntegrity) {
    return end.status();
  }
  return Status::Integrity(path + " is in the way: it is damaged, from another cluster, or from " +
                           "before a restore. Move it away.");
}

/// The archive may share a disk with the ledger, so it must never fill that disk.
Status CheckArchiveFreeSpace(const std::string& folder) {
  std::error_code error;
  return std::filesystem::space(folder, error).available >= kDiskFloorBytes
             ? Status::Ok()
             : Status::Other("the disk of the archive " + folder + " has less than " +
                             std::to_string(kDiskFloorBytes >> 20) +
                             " MiB free. Free some space there, or move archive files away.");
}

Status CopyToArchive(const storage::Ledger& ledger, const backup::StartFrame& start,
                     const backup::Sink& sink) {
  backup::FileWriter writer(sink, start);
  Hash parent = start.parent;
  Status status;
  for (Slot slot = start.first; status.ok() && slot <= start.last; ++slot) {
    const Result<BlockPtr> block = ledger.ReadDecided(slot);
    CAIRN_RETURN_IF_ERROR(block.status());
    if (block.value()->header.parent != std::exchange(parent, block.value()->hash)) {
      return Status::Integrity("the block of slot " + std::to_string(slot) +
                               " does not link to the one before it.");
    }
    status = writer.AddBlock(block.value()->encoded);
  }
  return status.ok() ? writer.Finish("") : status;
}

}  // namespace

Status PrepareArchiveFolder(const std::string& folder) {
  const std::string directory = storage::AbsolutePath(folder);
  Status status = storage::MakeDirectories(directory);
  if (status.ok()) {
    // The name is random, because nodes in containers can have equal process IDs. It is not an
    // archive name, so RemoveArchiveDrafts on another node leaves the draft alone.
    const std::string name = "trial-" + std::to_string(system::RandomBits());
    const auto draft = storage::AtomicFileWriter::Create(directory + "/" + name);
    status = draft.ok() ? draft.value()->Append(backup::kMagic) : draft.status();
  }
  return status.ok() ? status
                     : Status::Usage("the archive can't be written: " + status.message() +
                                     " The directory comes from --archive or CAIRN_ARCHIVE.");
}

Status WriteArchive(const std::string& folder, const storage::Ledger& ledger, Slot last,
                    const ArchiveProgress& on_progress) {
  const Result<backup::StartFrame> start = MakeArchiveStart(ledger, last);
  const Result<BlockPtr> newest = start.ok() ? ledger.ReadDecided(last) : start.status();
  CAIRN_RETURN_IF_ERROR(newest.status());
  // A missing folder is not recreated, because its disk may be unmounted.
  const std::string directory = storage::AbsolutePath(folder);
  const std::string path = directory + "/" + backup::ArchiveName(start->first, last);
  RemoveArchiveDrafts(directory);
  // The draft's lock keeps other nodes from creating the file after the check for its existence.
  const auto draft = storage::AtomicFileWriter::Create(path);
  const Result<bool> exists = draft.ok() ? storage::Exists(path) : draft.status();
  CAIRN_RETURN_IF_ERROR(exists.status());
  if (exists.value()) {
    const Status verified =
        CheckArchiveFile(path, start.value(), newest.value()->hash, on_progress);
    return verified.ok() ? storage::SyncDirectory(directory) : verified;
  }
  const Status written = CopyToArchive(ledger, start.value(), [&](std::string_view bytes) {
    const Status allowed =
        on_progress(bytes.size()) ? CheckArchiveFreeSpace(directory) : ArchiveCancelled();
    return allowed.ok() ? draft.value()->Append(bytes) : allowed;
  });
  return written.ok() ? draft.value()->Publish() : written;
}

}  // namespace cairn::node
