#pragma once
// Flow control for one connection to a peer. A ROUTER reads whatever arrives, also while its node is
// held up, so TCP does not slow a sender down. Instead the sender counts what it sends, from time to
// time asks the receiver to echo that count, and so knows how much the receiver has not taken yet.
// Pure bookkeeping: no socket, no clock.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

#include "base/common/types.h"

namespace cairn::net {

class Credit {
 public:
  /// Bytes that each frame counts in addition to its own: ZeroMQ keeps a whole receive buffer for it.
  static constexpr std::size_t kFrameCost = 4096;

  /// `is_tracked`: the frame gets an echo of its own, and counts for has_tracked_unread.
  void Sent(std::size_t bytes, bool is_tracked = false);
  /// The offset to send in an AskEcho, if one is due. Call it after sending.
  [[nodiscard]] std::optional<std::uint64_t> Ask(Micros now);
  /// The peer has taken everything before `offset`. 0: it takes nothing now, but it is alive.
  void Hear(std::uint64_t offset, Micros now);

  /// Bytes that were sent and that the peer may not have taken.
  [[nodiscard]] std::size_t unread() const { return sent_ - echoed_; }
  [[nodiscard]] bool has_tracked_unread() const { return echoed_ < tracked_; }
  [[nodiscard]] bool is_unused() const { return sent_ == 0; }
  [[nodiscard]] bool awaits_echo() const { return !asks_.empty(); }
  /// Whether an echo is overdue even for a very slow link: the connection leads nowhere.
  [[nodiscard]] bool IsLost(Micros now) const;

 private:
  struct Asked {
    std::uint64_t offset;
    Micros patience;  // after the echo before
  };

  std::uint64_t sent_ = 0;
  std::uint64_t tracked_ = 0;  // the end of the last tracked frame
  std::uint64_t asked_ = 0;
  std::uint64_t echoed_ = 0;
  std::size_t unasked_bytes_ = 0;  // without kFrameCost
  std::deque<Asked> asks_;         // that have no echo yet
  Micros asked_at_ = 0;
  Micros waits_since_ = 0;
};

}  // namespace cairn::net
