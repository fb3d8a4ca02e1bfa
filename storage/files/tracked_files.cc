#include "storage/files/tracked_files.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <map>
#include <mutex>
#include <shared_mutex>
#include <tuple>

#include "base/common/return_if_error.h"
#include "base/system/file.h"

namespace cairn::storage {
namespace {

// These patterns match the part of a path after the data directory.
constexpr char kAlwaysHeld[] =
    "?(/@(LOCK|identity|guard|key?(.copy)|joined-key|wrong-state|history?(/heads)|"
    "checkpoints?(/+([0-9]))|ledger/@(CURRENT|+([0-9]).log)|"
    "@(ledger|state|versions)?(/MANIFEST-+([0-9]))))";
constexpr char kHeldWithinBudget[] = "/@(ledger/+([0-9]).sst|history/heads/+([0-9]))";
constexpr char kRebuilt[] =
    "/@(history/+([0-9])|@(state|versions)?(/@(CURRENT|MANIFEST-+([0-9])|+([0-9]).@(sst|blob))))";

using FileId = std::tuple<std::uint32_t, std::uint32_t, std::uint64_t>;  // The device and inode.

struct TrackedFile {
  // Closing an O_PATH descriptor releases no lock of the process.
  system::FileDescriptor held;
  std::size_t cost = 0;  // Its share of the budget.
};

struct FileTracker {
  std::string root;
  std::function<void()> on_progress;
  std::shared_mutex changes;  // ChangeName shares it, and FreezeIfLost owns it.

  std::mutex mutex;  // Guards the members below.
  std::map<std::string, TrackedFile> files;
  std::size_t budget = 0;  // The descriptors that are left for kHeldWithinBudget.
  std::string log;
  std::string next_to_check;
};

FileTracker& tracker() {
  static auto* const leaked = new FileTracker;  // A database may stay open until exit.
  return *leaked;
}

thread_local bool is_restoring = false;

bool IsInTrackedDirectory(const std::string& path) {
  return !tracker().root.empty() && (path + "/").starts_with(tracker().root + "/");
}

bool MatchesTracked(const std::string& path, const char* pattern) {
  return IsInTrackedDirectory(path) &&
         ::fnmatch(pattern, path.c_str() + tracker().root.size(), FNM_EXTMATCH) == 0;
}

std::string FolderOf(const std::string& path) { return path.substr(0, path.rfind('/')); }

std::string ProcPath(const TrackedFile& file) {
  return "/proc/self/fd/" + std::to_string(file.held.get());
}

/// Returns 0 or an errno. It asks for no times, which would make the file's next write store one.
int ReadFileId(int descriptor, const char* path, FileId* id) {
  struct statx info{};
  const int error = ::statx(descriptor, path, AT_EMPTY_PATH, STATX_INO, &info) == 0 ? 0 : errno;
  *id = {info.stx_dev_major, info.stx_dev_minor, info.stx_ino};
  return error;
}

bool HasLostName(const std::pair<const std::string, TrackedFile>& entry) {
  const auto& [path, file] = entry;
  FileId named;
  if (const int error = ReadFileId(AT_FDCWD, path.c_str(), &named); error != 0) {
    return error == ENOENT || error == ENOTDIR;
  }
  // Without a descriptor only the name counts, because some file systems renumber unused files.
  FileId held;
  return file.held.valid() && ReadFileId(file.held.get(), "", &held) == 0 && named != held;
}

/// Returns false if the path is ignored or missing. A new file is tracked even if it is gone already.
bool TrackOneFile(const std::string& path, bool is_new) {
  const bool is_always_held = MatchesTracked(path, kAlwaysHeld);
  const bool needs_budget = MatchesTracked(path, kHeldWithinBudget);
  if (!is_always_held && !needs_budget && !MatchesTracked(path, kRebuilt)) {
    return false;
  }
  TrackOneFile(FolderOf(path), false);
  const std::lock_guard lock(tracker().mutex);
  TrackedFile file;
  FileId id;
  const int error = ReadFileId(AT_FDCWD, path.c_str(), &id);
  if (!tracker().files.contains(path) && (error == 0 || (is_new && error == ENOENT))) {
    file.cost = needs_budget && tracker().budget > 0 ? 1 : 0;
    tracker().budget -= file.cost;
    if (is_always_held || file.cost > 0) {
      file.held = system::FileDescriptor(::open(path.c_str(), O_PATH | O_CLOEXEC));
    }
    tracker().log = path.ends_with(".log") ? path : tracker().log;
    tracker().files.emplace(path, std::move(file));
  }
  return error == 0;
}

void ForgetFiles(const std::string& path) {
  if (path.empty()) {
    return;
  }
  std::map<std::string, TrackedFile> forgotten;  // Closed after the lock is released.
  const std::lock_guard lock(tracker().mutex);
  forgotten.insert(tracker().files.extract(path));
  for (auto file = tracker().files.lower_bound(path + "/");
       file != tracker().files.end() && file->first.starts_with(path + "/");) {
    forgotten.insert(tracker().files.extract(file++));
  }
  for (const auto& [name, file] : forgotten) {
    tracker().budget += file.cost;
  }
}

void TrackTree(const std::string& path) {
  std::error_code error;
  if (TrackOneFile(path, false)) {
    for (std::filesystem::directory_iterator entry(path, error), end; !error && entry != end;
         entry.increment(error)) {
      TrackTree(entry->path());
    }
  }
}

}  // namespace

void TrackDirectory(const std::string& directory, std::function<void()> on_progress) {
  constexpr std::size_t kFromFixedReserve = 32;
  constexpr std::size_t kMostOtherDescriptors = 40'000;  // See node/connections.cc.
  struct rlimit limits{};
  if (::getrlimit(RLIMIT_NOFILE, &limits) == 0) {
    limits.rlim_cur = limits.rlim_max;
    (void)::setrlimit(RLIMIT_NOFILE, &limits);
  }
  const std::size_t limit = limits.rlim_max;
  tracker().budget =
      std::max(std::min(limit / 32, kFromFixedReserve) + DescriptorsForTracking(limit),
               limit - std::min(limit, kMostOtherDescriptors));
  tracker().root = directory;
  tracker().on_progress = std::move(on_progress);
}

void TrackExistingFiles() {
  const std::lock_guard frozen(tracker().changes);
  TrackTree(tracker().root);
}

Status CheckDirectoryInPlace(const std::string& path) {
  return IsInTrackedDirectory(path) && IsLost(tracker().root)
             ? Status::Other("the data directory " + tracker().root + " is no longer in place.")
             : Status::Ok();
}

Status ChangeName(const std::string& from, const std::string& to,
                  const std::function<Status()>& change) {
  if (is_restoring || (!IsInTrackedDirectory(from) && !IsInTrackedDirectory(to))) {
    return change();
  }
  const std::shared_lock changing(tracker().changes);
  CAIRN_RETURN_IF_ERROR(CheckDirectoryInPlace(tracker().root));
  ForgetFiles(from);
  ForgetFiles(to);  // A rename may replace it.
  Status status = change();
  ForgetFiles(from);  // Another thread may have created a file in that folder meanwhile.
  TrackOneFile(to, status.ok());
  TrackTree(to);
  TrackTree(from);
  return status;
}

std::string PathOfHeldFile(const std::string& path) {
  const std::lock_guard lock(tracker().mutex);
  const auto file = tracker().files.find(path);
  return file != tracker().files.end() && file->second.held.valid() && HasLostName(*file)
             ? ProcPath(file->second)
             : path;
}

bool IsLost(const std::string& path) {
  const std::lock_guard lock(tracker().mutex);
  const auto file = tracker().files.find(path);
  return file != tracker().files.end() && HasLostName(*file);
}

std::string FindLostCommitFile() {
  std::unique_lock lock(tracker().mutex);
  const std::string log = tracker().log;
  lock.unlock();
  const std::string guard = tracker().root + "/guard";
  return IsLost(log) ? log : IsLost(guard) ? guard : "";
}

std::string FindLostFile(std::size_t max_files) {
  const std::lock_guard lock(tracker().mutex);
  auto file = max_files < tracker().files.size()
                  ? tracker().files.lower_bound(tracker().next_to_check)
                  : tracker().files.begin();
  for (; file != tracker().files.end() && max_files > 0; ++file, --max_files) {
    if (HasLostName(*file)) {
      return file->first;
    }
  }
  tracker().next_to_check = file == tracker().files.end() ? "" : file->first;
  return "";
}

std::size_t CountLostFiles() {
  const std::lock_guard lock(tracker().mutex);
  return static_cast<std::size_t>(std::ranges::count_if(tracker().files, HasLostName));
}

Status FreezeIfLost(const Restorer& restore) {
  if (is_restoring || FindLostFile().empty()) {
    return Status::Ok();
  }
  std::unique_lock frozen(tracker().changes);
  CAIRN_RETURN_IF_ERROR(CheckDirectoryInPlace(tracker().root));
  HeldFiles files;
  for (const auto& [path, file] : tracker().files) {
    if (!MatchesTracked(path, kRebuilt)) {
      files[path] = file.held.valid() ? ProcPath(file) : "";
    }
  }
  is_restoring = true;
  Status status = restore(tracker().root, files, tracker().on_progress);
  is_restoring = status.ok();
  if (is_restoring) {
    (void)frozen.release();
  }
  return status;
}

void AwaitUnfrozen() { const std::shared_lock changing(tracker().changes); }

}  // namespace cairn::storage
