#include "storage/files/compaction_space.h"

#include <algorithm>
#include <utility>

#include "base/common/limits.h"
#include "rocksdb/sst_file_manager.h"
#include "storage/files/pacing.h"

namespace cairn::storage {
namespace {

/// A flush fails if it exceeds the manager's limit. To exempt flushes, this offset is added both to
/// the limit and to the compaction buffer, which only compactions must leave free.
constexpr std::uint64_t kLimitOffset = std::uint64_t{1} << 62;

/// Thread-local, because CompactRange schedules its jobs from the calling thread.
thread_local std::uint64_t compaction_credit = 0;

using FileManager = std::shared_ptr<rocksdb::SstFileManager>;

class LimitingEnv final : public rocksdb::EnvWrapper {
 public:
  LimitingEnv(std::unique_ptr<rocksdb::Env> env, std::string path, FileManager manager)
      : EnvWrapper(std::move(env)), path_(std::move(path)), manager_(std::move(manager)) {
    // The defaults are adapters to an older interface, which lose details.
    file_system_ = target()->GetFileSystem();
    system_clock_ = target()->GetSystemClock();
  }

  void Schedule(void (*run)(void*), void* argument, Priority pool, void* tag,
                void (*cancel)(void*)) override {
    if (pool == HIGH) {
      target()->Schedule(run, argument, pool, tag, cancel);
    } else {
      target()->Schedule(Run, new Job{this, run, cancel, argument, compaction_credit}, pool, tag,
                         Cancel);
    }
  }

 private:
  struct Job {
    LimitingEnv* env;
    void (*run)(void*);
    void (*cancel)(void*);
    void* argument;
    std::uint64_t credit;
  };

  static void Run(void* scheduled) {
    const std::unique_ptr<Job> job(static_cast<Job*>(scheduled));
    job->env->SetLimit(job->credit);
    job->run(job->argument);
  }
  static void Cancel(void* scheduled) {
    if (const std::unique_ptr<Job> job(static_cast<Job*>(scheduled)); job->cancel != nullptr) {
      job->cancel(job->argument);
    }
  }
  void SetLimit(std::uint64_t credit) {
    std::uint64_t free = 0;
    const std::uint64_t space =
        GetFreeSpace(path_, &free).ok() ? SpaceForCompactions(free) : kUnlimitedCredit;
    manager_->SetMaxAllowedSpaceUsage(kLimitOffset + manager_->GetTotalSize() + space + credit);
  }

  const std::string path_;
  const FileManager manager_;
};

}  // namespace

std::uint64_t SpaceForCompactions(std::uint64_t free_bytes) {
  const auto free_above = [=](std::uint64_t threshold) {
    return free_bytes - std::min(free_bytes, threshold);
  };
  // Half of the space above the reserve is left for concurrent writes. A small compaction may run
  // even below the floor, where only dropping garbage can help the node.
  return std::max(free_above(kDiskFloorBytes) - free_above(kDiskReserveBytes) / 2, free_bytes / 16);
}

std::unique_ptr<rocksdb::Env> LimitCompactions(std::unique_ptr<rocksdb::Env> env,
                                               const std::string& path, bool is_real_disk,
                                               rocksdb::DBOptions* options) {
  // Never destroyed: the manager also deletes tables, and a database may stay open until exit.
  static auto* const shared = new FileManager(rocksdb::NewSstFileManager(PacedEnv()));
  options->sst_file_manager =
      is_real_disk ? *shared : FileManager(rocksdb::NewSstFileManager(env.get()));
  options->sst_file_manager->SetCompactionBufferSize(kLimitOffset);
  env = std::make_unique<LimitingEnv>(std::move(env), path, options->sst_file_manager);
  options->env = env.get();
  return env;
}

rocksdb::Status CompactWithCredit(rocksdb::DB* db, const rocksdb::CompactRangeOptions& options,
                                  const rocksdb::Slice* from, const rocksdb::Slice* to,
                                  std::uint64_t credit) {
  compaction_credit = credit;
  rocksdb::Status status = db->CompactRange(options, from, to);
  compaction_credit = 0;
  return status;
}

}  // namespace cairn::storage
