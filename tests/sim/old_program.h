#pragma once
// The last programs of cluster versions 1 to 4, as their peers see them. Their replica is today's, which
// speaks that version. These functions do what their codecs did; they do not ask the product what is new.

#include "base/common/block.h"
#include "base/common/version.h"
#include "core/replica/peer_message.h"

namespace cairn::sim {

/// An older program drops a message with this block, and takes it for damage on its own disk.
[[nodiscard]] ClusterVersion FirstToRead(const Block& block);
/// An older program does not know this kind of message, or of admin's call.
[[nodiscard]] ClusterVersion FirstToKnow(const replica::Message& message);
[[nodiscard]] ClusterVersion FirstToKnow(const api::ManageCall& call);
/// Removes the fields that the program neither writes nor reads. False: it can't decode the message.
[[nodiscard]] bool PassCodecOf(ClusterVersion speaks, replica::Message* message);

}  // namespace cairn::sim
