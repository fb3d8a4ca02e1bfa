#include "node/start/resource_checks.h"

#include <fmt/format.h>
#include <pthread.h>
#include <spdlog/spdlog.h>
#include <sys/resource.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <condition_variable>
#include <filesystem>
#include <mutex>
#include <vector>

#include "base/common/limits.h"
#include "base/common/return_if_error.h"
#include "config/listen.h"
#include "net/wire/local_user.h"
#include "storage/files/background_work.h"
#include "storage/files/files.h"
#include "storage/ledger/block_files.h"
#include "storage/salvage/salvage.h"

namespace cairn::start {
namespace {

constexpr std::uint64_t kMiB = std::uint64_t{1} << 20;
/// For the files that a start creates.
constexpr std::uint64_t kStartupSpaceBytes = 16 * kMiB;

std::string FormatAmount(std::uint64_t count, std::uint64_t unit) {
  return unit == 1 ? std::to_string(count) : fmt::format("{} MiB", count / unit);
}

Status CheckLimit(__rlimit_resource limit, const char* name, const char* option, std::uint64_t unit,
                  const std::string& subject, std::uint64_t need) {
  struct rlimit limits{};
  if (::getrlimit(limit, &limits) != 0) {
    return Status::Ok();
  }
  // The code that opens the sockets raises the soft limit of open files.
  const std::uint64_t current = limit == RLIMIT_NOFILE ? limits.rlim_max : limits.rlim_cur;
  if (current == RLIM_INFINITY || current >= need) {
    return Status::Ok();
  }
  return Status::Other(
      fmt::format("the limit of {} (ulimit {}) is {}, and {} needs {}: raise it, "
                  "and start again",
                  name, option, FormatAmount(current, unit), subject, FormatAmount(need, unit)));
}

/// Starts threads that wait until the destructor ends them.
class ThreadProbe {
 public:
  ~ThreadProbe() {
    {
      const std::lock_guard<std::mutex> lock(mutex_);
      is_done_ = true;
    }
    changed_.notify_all();
    for (const pthread_t thread : threads_) {
      (void)::pthread_join(thread, nullptr);
    }
  }
  /// Starts one more thread. Returns the error number, or 0.
  int Add() {
    pthread_t thread{};
    const int error = ::pthread_create(&thread, nullptr, &ThreadProbe::Run, this);
    if (error == 0) {
      threads_.push_back(thread);
    }
    return error;
  }
  [[nodiscard]] std::size_t size() const { return threads_.size(); }

 private:
  static void* Run(void* probe) {
    auto* const self = static_cast<ThreadProbe*>(probe);
    std::unique_lock<std::mutex> lock(self->mutex_);
    self->changed_.wait(lock, [self] { return self->is_done_; });
    return nullptr;
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  bool is_done_ = false;
  std::vector<pthread_t> threads_;
};

Status CheckThreads(const ResourceNeeds& needs) {
  ThreadProbe probe;
  while (probe.size() < needs.threads) {
    if (const int error = probe.Add(); error != 0) {
      struct rlimit limit{};
      const bool known = ::getrlimit(RLIMIT_NPROC, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY;
      return Status::Other(fmt::format(
          "only {} of the {} threads that {} needs can be started ({}): raise the limit of "
          "processes (ulimit -u, which is {}) or that of its control group (pids.max), and "
          "start again",
          probe.size(), needs.threads, needs.subject, storage::ErrnoText(error),
          known ? std::to_string(limit.rlim_cur) : "unlimited"));
    }
  }
  return Status::Ok();
}

std::string NearestExistingPath(std::string path) {
  for (;;) {
    const Result<bool> exists = storage::Exists(path);
    const std::string parent = std::filesystem::path(path).parent_path().string();
    if (!exists.ok() || exists.value() || parent == path || parent.empty()) {
      return path;
    }
    path = parent;
  }
}

Result<std::uint64_t> TotalFileBytes(const std::string& directory, std::string_view suffix) {
  const Result<std::vector<std::string>> names = storage::ListFiles(directory, suffix);
  CAIRN_RETURN_IF_ERROR(names.status());
  std::uint64_t sum = 0;
  for (const std::string& name : names.value()) {
    const Result<std::uint64_t> bytes = storage::FileBytes(directory + "/" + name);
    sum += bytes.ok() ? bytes.value() : 0;
  }
  return sum;
}

}  // namespace

ResourceNeeds ServerNeeds() { return {"a node", 192, 24, 1024 * kMiB, 128 * kMiB}; }

ResourceNeeds ToolNeeds() { return {"this command", 64, 12, 512 * kMiB, kMiB}; }

Status CheckLimits(const ResourceNeeds& needs) {
  CAIRN_RETURN_IF_ERROR(
      CheckLimit(RLIMIT_NOFILE, "open files", "-n", 1, needs.subject, needs.files));
  CAIRN_RETURN_IF_ERROR(
      CheckLimit(RLIMIT_AS, "address space", "-v", kMiB, needs.subject, needs.address_bytes));
  CAIRN_RETURN_IF_ERROR(
      CheckLimit(RLIMIT_FSIZE, "the size of a file", "-f", kMiB, needs.subject, needs.file_bytes));
  return CheckThreads(needs);
}

void PrepareBackgroundWork() {
  storage::SetBackgroundErrorLogger([](const std::string& message) { spdlog::error(message); });
  constexpr int kDatabases = 3;
  // The probe covers a control group's limit. Other processes share the limit of the user.
  const ResourceNeeds ample = {"", 0, ServerNeeds().threads + 4, 4096 * kMiB, 0};
  if (CheckLimit(RLIMIT_NPROC, "", "", 1, "", 1024).ok() && CheckLimits(ample).ok()) {
    storage::SetBackgroundPoolSize(kDatabases);
  }
}

Status CheckFreeSpace(const std::string& directory, std::uint64_t bytes, std::string_view purpose) {
  const std::string path = storage::AbsolutePath(directory);
  struct statvfs disk{};
  if (::statvfs(NearestExistingPath(path).c_str(), &disk) != 0) {
    return storage::SystemError("get the free disk space of", path, errno);
  }
  const Result<std::uint64_t> leftover_bytes =
      TotalFileBytes(path + "/" + storage::kSalvageBuildDir, "");
  CAIRN_RETURN_IF_ERROR(leftover_bytes.status());
  const std::uint64_t need = kStartupSpaceBytes + bytes;
  const std::uint64_t blocks = ::geteuid() == 0 ? disk.f_bfree : disk.f_bavail;
  const std::uint64_t free = blocks * disk.f_frsize + leftover_bytes.value();
  return free >= need ? Status::Ok()
                      : Status::Other(fmt::format(
                            "the disk of {} has {} bytes free, and {} needs {}: nothing was "
                            "changed there; free space on that disk, and start again",
                            path, free, purpose, need));
}

Status CheckSpaceToStart(const std::string& directory) {
  const std::string ledger = storage::AbsolutePath(directory) + "/ledger";
  const Result<std::uint64_t> logs = TotalFileBytes(ledger, ".log");
  const Result<std::uint64_t> block_files = TotalFileBytes(ledger, storage::kBlockFileSuffix);
  if (!logs.ok() || !block_files.ok()) {
    return logs.ok() ? block_files.status() : logs.status();
  }
  if (block_files.value() == 0) {
    return CheckFreeSpace(directory, logs.value(), "a start");
  }
  // One file of 64 MiB is copied at a time, and then compacted with the tables next to it.
  const std::uint64_t copies =
      std::min<std::uint64_t>(storage::BytesOfFiles(ledger), kDiskReserveBytes);
  return CheckFreeSpace(directory, logs.value() + copies, "migrating the block files");
}

Status CheckUsersCanBeIdentified(const config::Cluster& cluster) {
  const Status lookup = config::AcceptsPlainLinks(cluster) && !cluster.insecure
                            ? net::CheckUserLookup()
                            : Status::Ok();
  if (lookup.ok()) {
    return Status::Ok();
  }
  return Status::Other(fmt::format(
      "without keys, a node serves only its own user and root, but this system does not report who "
      "owns a connection ({0}). Run `cairn keys init --config {1}`, or, if you trust all users of "
      "this machine, write insecure = true in [cluster] of that file, as `cairn dev --insecure` "
      "does",
      lookup.message(), cluster.path));
}

}  // namespace cairn::start
