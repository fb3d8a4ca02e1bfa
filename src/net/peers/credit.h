#pragma once
// Flow control for one connection to a peer. A ROUTER reads whatever arrives, even while its node
// is stalled, so TCP provides no backpressure. Instead the sender counts its bytes and periodically
// asks the receiver to echo that count, which shows how much the receiver has not yet processed.
// This class only keeps the counts; it has no socket and no clock.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

#include "base/common/types.h"

namespace cairn::net {

class Credit {
 public:
  /// Bytes charged per frame on top of its size, because ZeroMQ keeps a receive buffer for it.
  static constexpr std::size_t kFrameCost = 4096;

  /// Records a frame. A tracked frame gets its own echo, and counts for has_tracked_unconfirmed.
  void OnSent(std::size_t bytes, bool is_tracked = false);
  /// Returns the offset for an AskEcho if one is due, and records it as sent. Call after OnSent.
  [[nodiscard]] std::optional<std::uint64_t> NextEchoRequest(Micros now);
  /// Records that the peer has processed all bytes before `offset`. Offset 0 only proves liveness.
  void OnEcho(std::uint64_t offset, Micros now);

  /// Returns the bytes that were sent but not yet echoed, including kFrameCost.
  [[nodiscard]] std::size_t unconfirmed() const { return sent_ - echoed_; }
  [[nodiscard]] bool has_tracked_unconfirmed() const { return echoed_ < tracked_; }
  [[nodiscard]] bool is_unused() const { return sent_ == 0; }
  [[nodiscard]] bool awaits_echo() const { return !pending_.empty(); }
  /// Returns whether an echo is overdue even for a very slow link, so that the connection is dead.
  [[nodiscard]] bool IsEchoOverdue(Micros now) const;

 private:
  struct EchoRequest {
    std::uint64_t offset;
    Micros timeout;  // counted from the previous echo
  };

  std::uint64_t sent_ = 0;
  std::uint64_t tracked_ = 0;  // the end of the last tracked frame
  std::uint64_t requested_ = 0;
  std::uint64_t echoed_ = 0;
  std::size_t bytes_since_request_ = 0;  // without kFrameCost
  std::deque<EchoRequest> pending_;      // not yet echoed
  Micros requested_at_ = 0;
  Micros waiting_since_ = 0;
};

}  // namespace cairn::net
