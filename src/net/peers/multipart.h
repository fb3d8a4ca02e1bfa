#pragma once
// Carries a large frame as the parts of one ZeroMQ message.
//
// libzmq immediately allocates the size that a peer announces, even before the handshake, and a
// socket has one size limit for all its connections. Small parts keep that limit low, so that an
// unauthenticated connection can't reserve much. All parts but the last have kFramePartBytes.

#include <cstddef>
#include <optional>
#include <zmq.hpp>

#include "net/peers/socket_set.h"

namespace cairn::net {

inline constexpr std::size_t kFramePartBytes = std::size_t{128} << 10;

/// Sends the frame without copying it. Returns false if the socket does not accept it.
[[nodiscard]] bool SendInParts(PolledSocket* socket, zmq::message_t& frame);

/// Receives the parts that follow `first`, and returns the whole frame. Returns nullopt if a part
/// has the wrong size, or the frame exceeds kMaxPeerFrameBytes or can't be allocated; `has_more`
/// then reports whether the caller must discard further parts. Requires: first.more().
[[nodiscard]] std::optional<zmq::message_t> ReceiveParts(PolledSocket* socket,
                                                         const zmq::message_t& first,
                                                         bool* has_more);

}  // namespace cairn::net
