#include "core/replica/fencing/era.h"

#include <variant>

namespace cairn::replica {

Era::Verdict Era::Judge(const Inbound& inbound, bool is_empty, bool led, Micros now) {
  const auto* beat = std::get_if<paxos::Heartbeat>(&inbound.message);
  if (!is_empty || !hash_.IsZero()) {
    if (inbound.era == hash_) {
      return Verdict::kHeed;
    }
    // Only a heartbeat distinguishes a node from before the restore from an empty node.
    const bool may_be_empty = inbound.era.IsZero() && (beat == nullptr || beat->tip == 0);
    return may_be_empty ? Verdict::kIgnore : Verdict::kOther;
  }
  const bool listens = now < listens_until_;
  if (inbound.era.IsZero()) {
    const bool teaches = std::holds_alternative<paxos::Blocks>(inbound.message) ||
                         std::holds_alternative<Base>(inbound.message);
    return teaches && !led && (listens || has_heard_one_) ? Verdict::kIgnore : Verdict::kHeed;
  }
  has_heard_one_ = true;
  if (beat == nullptr || (listens && !beat->satisfied)) {
    return Verdict::kIgnore;
  }
  hash_ = inbound.era;
  return Verdict::kTaken;
}

}  // namespace cairn::replica
