#pragma once
// Executes one call that any node can serve, until it is settled or its timeout expires.
//
// Nodes are asked one after the other (route.h). The call goes to the next node when a node refuses
// it, does not answer in time, or refuses this client. Late answers of earlier nodes are accepted but
// not waited for. A retransmission has the same client and sequence, so a write is applied at most
// once (R10).
//
// outcome.h describes what is known of a write after the timeout. Once a node has refused the call,
// a write that is surely not applied is held back if too little time is left for a node to refuse
// it. So its outcome stays certain.

#include <string>

#include "client/link/loop.h"
#include "client/operation.h"
#include "client/options.h"

namespace cairn::client {

/// What the operations of one queue (operation_queue.h) learn from each other.
struct QueueProgress {
  Micros settled_at = 0;             ///< When a node last settled an operation.
  std::uint64_t settled_number = 0;  ///< The number of that operation.
  Micros refused_at = 0;             ///< When a node last refused one; 0 after one is settled.
  std::string reason;                ///< The reason for that refusal.
  std::size_t bytes = 0;             ///< The size of the operations in flight.
};

/// The position of an operation in its queue. A node that settles earlier operations is busy, not
/// silent, so each of them restarts this operation's timeouts.
struct QueuePosition {
  QueueProgress* progress = nullptr;  ///< Null for a call outside a queue.
  std::uint64_t number = 0;
  Micros queued_at = 0;
};

/// Starts the call, which must stay valid until `done`. Sets the base of a write before each
/// transmission. `name` names the call in messages. Only an api::Write can end with an unknown outcome.
void StartExchange(Loop* loop, const Options& options, std::string name, api::CallBody* call,
                   Callback<OperationResult> done, QueuePosition position = {});

}  // namespace cairn::client
