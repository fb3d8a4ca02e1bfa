#pragma once
// Counts the bytes in a connection's queue. ZeroMQ bounds its queues in frames, but a frame may
// have a hundred bytes or some megabytes. So the memory of each frame is counted from its
// allocation until ZeroMQ has passed it to the kernel and releases it.

#include <atomic>
#include <cstddef>
#include <memory>
#include <zmq.hpp>

#include "net/codec/wire.h"

namespace cairn::net {

class QueuedBytes {
 public:
  /// Allocates memory in `frame`, which must outlive the returned function. The memory is counted
  /// until it is released, even if this object is destroyed before.
  [[nodiscard]] Allocate InFrame(zmq::message_t& frame);
  /// The current count; ZeroMQ's thread may lower it at any time.
  [[nodiscard]] std::size_t count() const { return *count_; }

 private:
  using Count = std::shared_ptr<std::atomic<std::size_t>>;
  struct Piece;
  static void Release(void* data, void* piece);

  Count count_ = std::make_shared<std::atomic<std::size_t>>(0);
};

}  // namespace cairn::net
