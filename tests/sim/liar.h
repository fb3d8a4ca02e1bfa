#pragma once
// False messages: one message of an honest node with one field set to an extreme, as a broken
// program, a flipped bit or an attacker might send it. What each extreme does to its receiver:
//
//   ballot.round       beyond a leap (kMaxRoundLeap): ignored, but adds a leap to the
//                      greatest round
//   ballot.node, .incarnation   not the sender's: the message does not count as the sender's own
//   decided, tip       above what the same message shows, or far above the receiver's log:
//                      impossible, so ignored; in a heartbeat they only say whom to ask, and the
//                      next heartbeat corrects them
//   heard, leading, content     the next heartbeat corrects them
//   matched, from, last, number limited by what the receiver has or asked
//   incarnation        unknown to the chain: no vote
//   stamp.*, seen.*    not believed when said once, a leap of commits not when said twice
//                      (peer_run_tracker.h); a message against the receiver's own life makes it ask, and
//                      it votes for nothing until it has the answer (suspicion_tracker.h)
//
// In a client's call: an extreme sequence, first_open or session_base hurts only the session of
// that client (core/kv/sessions.h); slots of a chain call are limited to the chain; nodes of a fault
// call must be ids.
//
// Not tried: a lie in the content of a vote (I have accepted, I had accepted nothing, this is
// decided) or of a client's request. No quorum can tell it from the truth.

#include "core/replica/peer_message.h"
#include "sim/random.h"

namespace cairn::sim {

/// Sets one field to an extreme. `told_…`: the receiver of the message. Returns false if the codec
/// would refuse the result.
bool Exaggerate(replica::Inbound* inbound, Incarnation told_incarnation, std::uint64_t told_life,
                Random& dice);

}  // namespace cairn::sim
