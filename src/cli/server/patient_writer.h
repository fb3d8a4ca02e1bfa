#pragma once
// Writes to a terminal or a pipe whose reader may stop reading. It does so in a thread of its own,
// so that no other thread blocks.

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>

#include "base/system/worker.h"

namespace cairn::cli {

class PatientWriter {
 public:
  /// Starts the thread, which runs until the process ends, because it can't be stopped while it
  /// waits for the reader. So the object must live as long.
  PatientWriter();

  /// `lost`: the number of calls that were dropped directly before this one.
  using Call = std::function<void(std::uint64_t lost)>;
  /// Queues `write`. With `await` this function returns when `write` is done. If the reader has
  /// stopped reading, it waits for a moment only, and only once. If the queue is full, `write` is
  /// dropped.
  void Write(Call write, bool await);

 private:
  std::mutex mutex_;
  std::condition_variable done_;
  std::size_t waiting_ = 0;  // The queued calls, including the running one.
  bool stands_still_ = false;
  std::uint64_t lost_ = 0;  // since the last one in the queue
  system::Worker worker_;
};

}  // namespace cairn::cli
