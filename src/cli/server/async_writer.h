#pragma once
// Runs writes to a terminal or a pipe on a separate thread, so that a reader that stops reading
// blocks no other thread.

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>

#include "base/system/worker.h"

namespace cairn::cli {

class AsyncWriter {
 public:
  /// Starts the thread. The object must live until the process exits, because the thread can't be
  /// stopped while it waits for the reader.
  AsyncWriter();

  /// `dropped` is the number of writes that were dropped directly before this one.
  using Callback = std::function<void(std::uint64_t dropped)>;
  /// Queues `write`, or drops it if the queue is full. With `wait`, blocks until the queue is
  /// empty, for at most 100 ms. After a timeout, no call blocks until the queue has drained.
  void Write(Callback write, bool wait);

 private:
  std::mutex mutex_;
  std::condition_variable done_;
  std::size_t pending_ = 0;  // queued writes, including the running one
  bool stalled_ = false;
  std::uint64_t dropped_ = 0;  // since the last queued write
  system::Worker worker_;
};

}  // namespace cairn::cli
