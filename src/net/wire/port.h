#pragma once
// The interface through which a node's event loop drives a listening port of any protocol.

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace cairn::net {

/// A port's statistics: the bytes since the start, and the connections that are open now.
struct Traffic {
  std::uint64_t received = 0;
  std::uint64_t sent = 0;
  std::size_t connections = 0;

  Traffic& operator+=(const Traffic& other) {
    received += other.received;
    sent += other.sent;
    connections += other.connections;
    return *this;
  }
};

class Port {
 public:
  virtual ~Port() = default;

  /// Returns a descriptor that is readable when Poll has work.
  [[nodiscard]] virtual int descriptor() const = 0;
  /// Returns whether a message may be available even though the descriptor is not readable.
  [[nodiscard]] virtual bool MayReceive() = 0;
  /// Processes the port's pending I/O events, without blocking.
  virtual void Poll() = 0;
  /// Does periodic work, such as closing timed-out connections. Must be called regularly.
  virtual void Tick() = 0;
  /// Keeps the other sides from closing their connections while the loop is stalled. Another thread
  /// may call this as long as the loop calls no method of the port.
  virtual void StayAlive() = 0;
  /// Sends the messages that were held back to share a frame.
  virtual void Flush() {}
  [[nodiscard]] virtual Traffic traffic() const = 0;
};

/// Flushes all ports, and waits until one has a message, one of `fds` is readable, or `timeout_ms`
/// have passed (-1 means no limit). May wake up early. Then polls the ready ports and ticks all.
/// Returns whether one of `fds` is readable.
bool WaitFor(std::span<Port* const> ports, int timeout_ms, const std::vector<int>& fds);

}  // namespace cairn::net
