#include "offline/import_input.h"

#include <fcntl.h>
#include <sys/file.h>

#include <cerrno>
#include <filesystem>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/system/scratch_file.h"
#include "formats/bolt/format.h"
#include "offline/backup_files.h"
#include "offline/import_lines.h"
#include "storage/files/files.h"

namespace cairn::offline {
namespace {

/// Bytes that a snapshot's index may write between two checks of the free space.
constexpr std::uintmax_t kSnapshotIndexMargin = std::uintmax_t{128} << 20;
constexpr std::size_t kSnapshotCopyChunkBytes = std::size_t{1} << 20;

/// Returns up to `bytes` from the start of the source, without consuming them.
Result<std::string> PeekSource(backup::Source* source, std::size_t bytes) {
  std::string start(bytes, '\0');
  std::size_t filled = 0;
  for (bool more = true; more && filled < start.size();) {
    const Result<std::size_t> count = source->read(std::span(start).subspan(filled));
    CAIRN_RETURN_IF_ERROR(count.status());
    filled += count.value();
    more = count.value() > 0;
  }
  start.resize(filled);
  source->read = [front = backup::MemorySource({}, start).read,
                  rest = std::move(source->read)](std::span<char> buffer) {
    const Result<std::size_t> count = front(buffer);
    return count.ok() && count.value() == 0 ? rest(buffer) : count;
  };
  return start;
}

Result<bolt::Input> OpenSnapshotFile(const std::string& path, std::uint64_t bytes) {
  const auto file =
      std::make_shared<storage::FileDescriptor>(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file->valid()) {
    return storage::SystemError("open", path, errno);
  }
  // bbolt takes the same lock, so etcd can't start on the file during the import.
  if (::flock(file->get(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
    return Status::Usage(path +
                         " is in use by a running etcd, which changes it. Import a file that "
                         "`etcdctl snapshot save` wrote, or stop etcd first.");
  }
  return bolt::Input{path, bytes, [file, path](std::uint64_t offset, std::span<char> buffer) {
                       const int error = system::ReadAt(file->get(), offset, buffer);
                       return error == 0 ? Status::Ok() : storage::SystemError("read", path, error);
                     }};
}

Result<bolt::Input> CopySnapshot(const backup::Source& source, const ImportProgress& progress) {
  const auto copy =
      std::make_shared<system::ScratchFile>(system::ScratchFolder(), kSnapshotIndexMargin);
  std::string chunk(kSnapshotCopyChunkBytes, '\0');
  for (;;) {
    const Result<std::size_t> count = source.read(chunk);
    CAIRN_RETURN_IF_ERROR(count.status());
    if (count.value() == 0) {
      return bolt::Input{source.name, copy->bytes(),
                         [copy](std::uint64_t offset, std::span<char> buffer) {
                           return copy->Read(offset, buffer);
                         }};
    }
    if (const Status appended = copy->Append({chunk.data(), count.value()}); !appended.ok()) {
      return AddTmpdirHint(Status::Other(appended.message()));
    }
    progress("copying the snapshot", copy->bytes(), 0);
  }
}

Result<ImportInput> MakeSnapshotInput(bolt::Input file, bool may_lack_checksum,
                                      const ImportProgress& progress) {
  auto created = ScratchState::Make(0);
  if (!created.ok()) {
    return AddTmpdirHint(created.status());
  }
  std::unique_ptr<ScratchState> index = std::move(created).value();
  index->state()->SetRebuilding(true);
  auto source = std::make_unique<EtcdSnapshotSource>(
      std::move(file), index->state(),
      [scratch = index.get(), progress](std::string_view step, std::uint64_t done,
                                        std::uint64_t total) {
        progress(step, done, total);
        // A full disk under the state would terminate the process.
        return AddTmpdirHint(
            scratch->CheckFreeSpace(done + std::min<std::uintmax_t>(done, kSnapshotIndexMargin)));
      },
      may_lack_checksum);
  const SnapshotRemarks* const remarks = &source->remarks();
  return ImportInput{std::move(index), std::move(source), remarks};
}

}  // namespace

Result<ImportInput> OpenImportInput(const std::string& path, bool may_lack_checksum,
                                    const ImportProgress& progress) {
  if (std::error_code ignored; std::filesystem::exists(path + "/member/snap/db", ignored)) {
    return Status::Usage(
        path + " is a data directory of etcd; name a file that `etcdctl snapshot save` wrote");
  }
  const Result<InputFile> file =
      OpenInputFile(path, "export or snapshot", "`cairn export` or `etcdctl snapshot save`");
  CAIRN_RETURN_IF_ERROR(file.status());
  backup::Source source = file->source;
  const Result<std::string> start = PeekSource(&source, bolt::kSignatureBytes);
  CAIRN_RETURN_IF_ERROR(start.status());
  if (!bolt::HasBoltSignature(start.value())) {
    return ImportInput{.source =
                           std::make_unique<JsonLinesSource>(source, file->bytes.value_or(0))};
  }
  const Result<bolt::Input> snapshot = path != "-" && file->bytes
                                           ? OpenSnapshotFile(path, *file->bytes)
                                           : CopySnapshot(source, progress);
  return snapshot.ok() ? MakeSnapshotInput(snapshot.value(), may_lack_checksum, progress)
                       : snapshot.status();
}

}  // namespace cairn::offline
