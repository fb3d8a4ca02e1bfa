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
  void Looked(bool found) { state_ = found ? State::kUnknown : State::kTells; }
  /// Call this after any other call on the socket.
  void Disturbed() { state_ = State::kUnknown; }
  /// Returns whether the descriptor will signal the next message. If not, check the socket.
  [[nodiscard]] bool tells() const { return state_ != State::kUnknown; }
  /// Call this after a wait for the descriptor that began while is_armed() was true.
  void Waited(bool readable) { state_ = readable ? State::kUnknown : State::kSilent; }
  /// Returns true once after a wait in which the descriptor did not signal: a check can be skipped.
  [[nodiscard]] bool TakeSilence() {
    const bool silent = state_ == State::kSilent;
    if (silent) {
      state_ = State::kTells;
    }
    return silent;
  }

 private:
  enum class State : std::uint8_t { kUnknown, kTells, kSilent };
  State state_ = State::kUnknown;
};

}  // namespace cairn::net
