#include "storage/files/background_work.h"

#include <algorithm>
#include <atomic>

#include "rocksdb/env.h"
#include "rocksdb/listener.h"
#include "rocksdb/options.h"

namespace cairn::storage {
namespace {

std::atomic<int> background_pool_size = 0;

struct ErrorReporter final : rocksdb::EventListener {
  using Reason = rocksdb::BackgroundErrorReason;
  void OnBackgroundError(Reason reason, rocksdb::Status* error) override {
    if (reason == Reason::kWriteCallback || reason == Reason::kMemTable) {
      return;  // The caller of the write reports these.
    }
    if (error->IsShutdownInProgress()) {
      return;  // A close cancelled a flush. The data is still in the log.
    }
    ++count;
    if (const auto write = log.load()) {
      write("a flush or compaction of RocksDB failed: \"" + error->ToString() +
            "\". Check the disk (space, permissions, errors in the kernel log).");
    }
    has_failed = true;
  }

  std::atomic<bool> has_failed = false;
  static inline std::atomic<std::uint64_t> count = 0;
  static inline std::atomic<void (*)(const std::string&)> log = nullptr;
};

}  // namespace

void SetBackgroundPoolSize(int threads) { background_pool_size = threads; }

void SetUpBackgroundWork(rocksdb::DBOptions* options) {
  options->env->IncBackgroundThreadsIfNeeded(background_pool_size, rocksdb::Env::HIGH);
  options->env->IncBackgroundThreadsIfNeeded(background_pool_size, rocksdb::Env::LOW);
  options->listeners.push_back(std::make_shared<ErrorReporter>());
}

bool HasBackgroundError(const rocksdb::DBOptions& options) {
  return std::ranges::any_of(options.listeners, [](const auto& listener) {
    const auto* const reporter = dynamic_cast<const ErrorReporter*>(listener.get());
    return reporter != nullptr && reporter->has_failed;
  });
}

void SetBackgroundErrorLogger(void (*log)(const std::string& message)) { ErrorReporter::log = log; }

std::uint64_t BackgroundErrorCount() { return ErrorReporter::count; }

}  // namespace cairn::storage
