#include "offline/scratch_state.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <utility>
#include <vector>

#include "base/common/return_if_error.h"
#include "base/system/scratch_file.h"
#include "core/kv/state_machine.h"

namespace cairn::offline {
namespace {

constexpr std::string_view kScratchPrefix = "cairn-verify-";
constexpr std::string_view kMkdtempSuffix = "XXXXXX";

/// Returns an invalid descriptor unless the path is an unlocked directory that this user owns.
storage::FileDescriptor LockFolder(const std::string& path) {
  storage::FileDescriptor folder(
      ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  struct stat info{};
  const bool locked = folder.valid() && ::fstat(folder.get(), &info) == 0 &&
                      info.st_uid == ::geteuid() && ::flock(folder.get(), LOCK_EX | LOCK_NB) == 0;
  return locked ? std::move(folder) : storage::FileDescriptor();
}

void RemoveLeftovers(const std::string& parent) {
  const auto names = storage::ListNames(parent);
  for (const std::string& name : names.ok() ? names.value() : std::vector<std::string>()) {
    if (!name.starts_with(kScratchPrefix) ||
        name.size() != kScratchPrefix.size() + kMkdtempSuffix.size()) {
      continue;
    }
    // A run locks its directory before it creates the table, so one without a table may be in use.
    const std::string path = parent + "/" + name;
    if (const auto used = storage::Exists(path + "/replay");
        used.ok() && used.value() && LockFolder(path).valid()) {
      (void)storage::DeleteTree(path);
    }
  }
}

}  // namespace

Status CheckBaseState(const kv::Table& table, const Block& last) {
  const Status known = kv::CheckFormat(table);
  const Result<kv::Position> position = known.ok() ? kv::PositionOf(table) : known;
  return !position.ok() || (position->applied == last.slot() && position->hash == last.hash)
             ? position.status()
             : Status::Integrity("the checkpoint at slot " + std::to_string(last.slot()) +
                                 " has the state of another block");
}

ScratchState::ScratchState(std::string path) : path_(std::move(path)), lock_(LockFolder(path_)) {}

ScratchState::~ScratchState() {
  state_.reset();
  (void)storage::DeleteTree(path_);
}

Status ScratchState::CheckFreeSpace(std::uintmax_t bytes) const {
  std::error_code ignored;
  const std::uintmax_t free = std::filesystem::space(path_, ignored).available;
  return free >= bytes
             ? Status::Ok()
             : Status::Other(fmt::format("it may take {} MiB, and {} has {} MiB free", bytes >> 20,
                                         path_.substr(0, path_.rfind('/')), free >> 20));
}

Result<std::unique_ptr<ScratchState>> ScratchState::Make(std::uintmax_t bytes,
                                                         storage::State::Options options) {
  const std::string parent = system::ScratchFolder();
  RemoveLeftovers(parent);
  std::string path = fmt::format("{}/{}{}", parent, kScratchPrefix, kMkdtempSuffix);
  if (::mkdtemp(path.data()) == nullptr) {
    return Status::Other("can't create a directory in " + parent + ": " +
                         storage::ErrnoText(errno));
  }
  std::unique_ptr<ScratchState> scratch(new ScratchState(path));
  CAIRN_RETURN_IF_ERROR(scratch->CheckFreeSpace(bytes));
  options.name = "replay";
  auto state = storage::State::Open(path, options);
  CAIRN_RETURN_IF_ERROR(state.status());
  scratch->state_ = std::move(state).value();
  return scratch;
}

}  // namespace cairn::offline
