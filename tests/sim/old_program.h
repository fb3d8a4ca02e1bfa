#pragma once
// The last program before cluster version 2, as its peers see it. Its replica is today's, which speaks
// version 1. These functions do what its codec did; they do not ask the product what is new.

#include "common/block.h"
#include "replica/peer_message.h"

namespace cairn::sim {

/// The old program drops a message with such a block, and takes it for damage on its own disk.
[[nodiscard]] bool IsNewBlock(const Block& block);
/// The old program does not know this kind of message.
[[nodiscard]] bool IsNewMessage(const replica::Message& message);
/// Removes the fields that the old program neither writes nor reads. False: it can't decode the message.
[[nodiscard]] bool PassOldCodec(replica::Message* message);

}  // namespace cairn::sim
