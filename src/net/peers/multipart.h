#pragma once
// Carries a large frame as the parts of one ZeroMQ message.
//
// libzmq allocates the size that a peer announces at once, even before the handshake, and a socket has one
// size limit for all its connections. With small parts that limit can be low, so that an unauthenticated
// connection can't reserve much memory. All parts but the last have exactly kFramePartBytes.

#include <cstddef>
#include <optional>
#include <zmq.hpp>

#include "net/peers/socket_set.h"

namespace cairn::net {

inline constexpr std::size_t kFramePartBytes = std::size_t{128} << 10;

/// Sends the frame without copying it. Returns false if the socket does not accept it.
[[nodiscard]] bool SendInParts(PolledSocket* socket, zmq::message_t& frame);

/// Receives the parts that follow `first`, and returns the whole frame. Returns nothing if a part has a
/// wrong size, or if the frame exceeds kMaxPeerFrameBytes or the free memory; `has_more` then reports
/// whether the caller must discard further parts. Requires: first.more().
[[nodiscard]] std::optional<zmq::message_t> ReceiveParts(PolledSocket* socket,
                                                         const zmq::message_t& first,
                                                         bool* has_more);

}  // namespace cairn::net
