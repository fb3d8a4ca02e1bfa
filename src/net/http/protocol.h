#pragma once
// One version of HTTP on one connection: bytes in, bytes out. It knows no socket.

#include <cstddef>
#include <string>
#include <string_view>

#include "base/common/types.h"

namespace cairn::net::http {

/// For so long, and up to so many bytes, the server drops what a client sends after its last reply.
inline constexpr Micros kLingerTime = 2 * kSecond;
inline constexpr std::size_t kMostDiscarded = std::size_t{16} << 20;

class Protocol {
 public:
  Protocol() = default;
  virtual ~Protocol() = default;
  Protocol(const Protocol&) = delete;
  Protocol& operator=(const Protocol&) = delete;

  virtual void Receive(std::string_view bytes) = 0;
  /// The client sends no more.
  virtual void ReceiveEnd() = 0;
  [[nodiscard]] virtual bool wants_bytes() const = 0;
  /// Appends bytes for the client until there are none, or `out` has about `enough`.
  virtual void Produce(std::size_t enough, std::string* out) = 0;
  /// Whether the connection ends after what was produced.
  [[nodiscard]] virtual bool over() const = 0;
  /// Ends what has waited too long for the client's bytes.
  virtual void CheckTimes(Micros now) = 0;
  /// Breaks off the replies that have been unread since that time, while the replies of all
  /// connections take more than `keep` bytes.
  virtual void DropUnread(Micros since, std::size_t keep) = 0;
  /// Takes no new request, and ends after the open ones.
  virtual void Drain() = 0;
  /// Like Drain, but a request that may be under way is served or can be repeated safely.
  virtual void Dismiss() { Drain(); }
};

}  // namespace cairn::net::http
