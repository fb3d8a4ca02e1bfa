#pragma once
// Counts the bytes in a connection's send queue. ZeroMQ limits its queues in frames, but a frame
// may have a hundred bytes or several megabytes. So each frame's memory is counted from its
// allocation until ZeroMQ has passed it to the kernel and releases it.

#include <atomic>
#include <cstddef>
#include <memory>
#include <zmq.hpp>

#include "net/codec/wire.h"

namespace cairn::net {

class QueuedBytes {
 public:
  /// Returns a function that allocates counted memory in `frame`, which must outlive the function.
  /// The frame may outlive this object.
  [[nodiscard]] Allocate InFrame(zmq::message_t& frame);
  /// Returns the current number of bytes. ZeroMQ's thread may lower it at any time.
  [[nodiscard]] std::size_t count() const { return *count_; }

 private:
  using Count = std::shared_ptr<std::atomic<std::size_t>>;
  struct Allocation;
  static void Release(void* data, void* allocation);

  Count count_ = std::make_shared<std::atomic<std::size_t>>(0);
};

}  // namespace cairn::net
