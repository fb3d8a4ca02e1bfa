#pragma once
// Tracks whether a ZeroMQ socket may have a message, without checking the socket. A check costs a
// system call or two, and in a loop over many sockets most checks find nothing. The socket's
// descriptor (ZMQ_FD) becomes readable when input arrives, but only while it is armed: from a check
// that found nothing until the next call on the socket, since any call may consume the event.

#include <cstdint>

namespace cairn::net {

class SocketReadiness {
 public:
  /// Call this after each check of the socket.
  void OnChecked(bool found) { state_ = found ? State::kUnknown : State::kArmed; }
  /// Call this after any other call on the socket.
  void Invalidate() { state_ = State::kUnknown; }
  /// Returns whether the descriptor will signal the next message. If not, check the socket.
  [[nodiscard]] bool is_armed() const { return state_ != State::kUnknown; }
  /// Call this after a wait for the descriptor that began while is_armed() was true.
  void OnWaited(bool readable) { state_ = readable ? State::kUnknown : State::kIdle; }
  /// Returns true once after a wait in which the descriptor did not signal: a check can be skipped.
  [[nodiscard]] bool ConsumeIdle() {
    const bool idle = state_ == State::kIdle;
    if (idle) {
      state_ = State::kArmed;
    }
    return idle;
  }

 private:
  enum class State : std::uint8_t { kUnknown, kArmed, kIdle };
  State state_ = State::kUnknown;
};

}  // namespace cairn::net
