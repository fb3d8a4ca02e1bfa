#include "net/peers/queued_bytes.h"

#include <cstdint>
#include <new>

namespace cairn::net {

/// Stored before the bytes of a frame.
struct QueuedBytes::Allocation {
  Count count;
  std::size_t bytes;
};

void QueuedBytes::Release(void* /*data*/, void* allocation) {
  auto* const released = static_cast<Allocation*>(allocation);
  *released->count -= released->bytes;
  released->~Allocation();
  ::operator delete(released);
}

Allocate QueuedBytes::InFrame(zmq::message_t& frame) {
  return [this, &frame](std::size_t bytes) -> std::uint8_t* {
    void* const memory = ::operator new(sizeof(Allocation) + bytes, std::nothrow);
    if (memory == nullptr) {
      return nullptr;
    }
    auto* const allocation = new (memory) Allocation{count_, bytes};
    auto* const data = reinterpret_cast<std::uint8_t*>(allocation + 1);
    *count_ += bytes;
    try {
      frame.rebuild(data, bytes, &Release, allocation);
    } catch (const zmq::error_t&) {
      Release(data, allocation);
      return nullptr;
    }
    return data;
  };
}

}  // namespace cairn::net
