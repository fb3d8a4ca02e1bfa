#include "offline/output_directory.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <string_view>
#include <system_error>

#include "base/common/return_if_error.h"
#include "offline/new_directories.h"
#include "storage/files/files.h"

namespace cairn::offline {
namespace {

// A block goes to the ledger's log and tables, and its values to the state. The log is deleted.
constexpr std::uintmax_t kSpaceAmplification = 2;
constexpr std::uintmax_t kNodeOverheadBytes = std::uintmax_t{16} << 20;
/// The work directory inside an existing output, which may be a mount point and can't be replaced.
constexpr char kInnerPartial[] = "nodes.partial";
static_assert(std::string_view(kInnerPartial).ends_with(storage::kUnfinishedEnding));

bool IsEmptyOutput(const std::string& out_path) {
  const Result<std::vector<std::string>> names = storage::ListNames(out_path);
  return names.ok() && std::ranges::all_of(names.value(), [](const std::string& name) {
           return name == "lost+found" || name == kInnerPartial;
         });
}

/// Moves the nodes' finished directories into `out_path`, and deletes `partial`.
Status MoveNodesUp(const std::string& partial, const std::string& out_path) {
  for (NodeId node = 1; node <= kMaxNodes; ++node) {
    const std::string name = "/" + DirectoryName(node);
    const Result<bool> exists = storage::Exists(partial + name);
    Status status = exists.ok() && exists.value()
                        ? storage::MoveDurably(partial + name, out_path + name)
                        : exists.status();
    CAIRN_RETURN_IF_ERROR(status);
  }
  return storage::DeleteTree(partial);
}

/// Creates and locks the work directory. Returns kUsage if another process has locked it.
Result<storage::FileDescriptor> LockPartial(const std::string& partial) {
  CAIRN_RETURN_IF_ERROR(storage::MakeDirectories(partial));
  storage::FileDescriptor folder(::open(partial.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!folder.valid()) {
    return storage::SystemError("open", partial, errno, "Name another directory with --out.");
  }
  if (::flock(folder.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
    return Status::Usage("another command is creating directories in " + partial +
                         ". Wait for it, or name another directory with --out.");
  }
  return folder;
}

/// Removes the leftovers of an earlier attempt. Returns kUsage if there is anything else.
Status ClearPartial(const std::string& partial) {
  const Result<std::vector<std::string>> names = storage::ListNames(partial);
  CAIRN_RETURN_IF_ERROR(names.status());
  // The mark is written before any ledger.
  const bool is_marked = std::ranges::find(names.value(), storage::kUnfinishedMark) != names->end();
  for (const std::string& name : names.value()) {
    bool is_leftover = name == kStagedBaseDir || name == storage::kUnfinishedMark ||
                       name == storage::TemporaryName(storage::kUnfinishedMark);
    for (NodeId node = 1; node <= kMaxNodes; ++node) {
      is_leftover = is_leftover || name == DirectoryName(node);
    }
    const auto ledger = storage::ListNames(fmt::format("{}/{}/ledger", partial, name));
    if (!is_leftover || (!is_marked && ledger.ok() && !ledger->empty())) {
      return Status::Usage(fmt::format(
          "{0}/{1} is in the way: the new directories are created in {0} first. Move it "
          "away, or name another directory with --out.",
          partial, name));
    }
  }
  for (const std::string& name : names.value()) {  // The mark sorts last, so it is deleted last.
    CAIRN_RETURN_IF_ERROR(storage::DeleteTree(fmt::format("{}/{}", partial, name)));
  }
  return Status::Ok();
}

}  // namespace

Status CheckOutputUnused(const std::string& out) {
  const std::string out_path = storage::AbsolutePath(out);
  const Result<bool> exists = storage::Exists(out_path);
  return exists.ok() && exists.value() && !IsEmptyOutput(out_path)
             ? Status::Usage(out_path +
                             " already exists and is not an empty directory. Move it away, or name "
                             "another directory with --out.")
             : exists.status();
}

Status CheckSpaceForNodes(std::uintmax_t bytes, std::size_t nodes, const std::string& partial) {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(partial, error);
  if (error) {
    return storage::SystemError("get the free space of", partial, error.value());
  }
  const std::uintmax_t needed = nodes * (bytes * kSpaceAmplification + kNodeOverheadBytes);
  return space.available >= needed
             ? Status::Ok()
             : Status::Other(fmt::format("there is not enough space for the directories of {} "
                                         "nodes in {}: they may take {} MiB "
                                         "while they are written, and {} MiB are free. Name "
                                         "another directory with --out.",
                                         nodes, partial, needed >> 20, space.available >> 20));
}

Status CreateOutputDirectory(const std::string& out, const FillOutputCallback& fill) {
  const std::string out_path = storage::AbsolutePath(out);
  const bool exists = IsEmptyOutput(out_path);
  const std::string partial =
      exists ? out_path + "/" + kInnerPartial : out_path + storage::kUnfinishedEnding;
  CAIRN_RETURN_IF_ERROR(CheckOutputUnused(out_path));
  const Result<storage::FileDescriptor> lock = LockPartial(partial);
  CAIRN_RETURN_IF_ERROR(lock.status());
  CAIRN_RETURN_IF_ERROR(ClearPartial(partial));
  Status status = fill(out_path, partial);
  status = status.ok() ? CheckOutputUnused(out_path) : status;
  if (status.ok()) {
    status = exists ? MoveNodesUp(partial, out_path) : storage::MoveDurably(partial, out_path);
  }
  if (!status.ok()) {
    const Status removed = storage::DeleteTree(partial);
    return removed.ok() ? status
                        : Status(status.code(), status.message() + " " + removed.message());
  }
  // The mark has no effect after the rename, so failing to delete it is harmless.
  (void)storage::DeleteDurably(out_path + "/" + storage::kUnfinishedMark);
  return Status::Ok();
}

}  // namespace cairn::offline
