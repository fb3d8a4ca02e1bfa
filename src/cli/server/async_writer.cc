#include "cli/server/async_writer.h"

#include <chrono>
#include <utility>

namespace cairn::cli {
namespace {

constexpr std::chrono::milliseconds kWriterStallTimeout(100);
constexpr std::size_t kMaxQueuedWrites = 10'000;

}  // namespace

AsyncWriter::AsyncWriter() {
  worker_.Post([] {});
}

void AsyncWriter::Write(Callback write, bool wait) {
  std::unique_lock lock(mutex_);
  if (pending_ >= kMaxQueuedWrites) {
    ++dropped_;
    return;
  }
  worker_.Post([this, call = std::move(write), dropped = std::exchange(dropped_, 0)] {
    call(dropped);
    const std::lock_guard finished(mutex_);
    if (--pending_ == 0) {
      stalled_ = false;
      done_.notify_all();
    }
  });
  ++pending_;
  if (wait && !stalled_) {
    stalled_ = !done_.wait_for(lock, kWriterStallTimeout, [this] { return pending_ == 0; });
  }
}

}  // namespace cairn::cli
