#include "core/replica/fencing/era.h"

#include <variant>

namespace cairn::replica {

Era::Verdict Era::Check(const Inbound& inbound, bool is_empty, bool sender_has_leader, Micros now) {
  const auto* beat = std::get_if<paxos::Heartbeat>(&inbound.message);
  if (!is_empty || !hash_.IsZero()) {
    if (inbound.era == hash_) {
      return Verdict::kAccept;
    }
    // Only a heartbeat distinguishes a node from before the restore from an empty node.
    const bool may_be_empty = inbound.era.IsZero() && (beat == nullptr || beat->tip == 0);
    return may_be_empty ? Verdict::kIgnore : Verdict::kOtherEra;
  }
  const bool is_waiting = now < wait_until_;
  if (inbound.era.IsZero()) {
    const bool carries_chain = std::holds_alternative<paxos::Blocks>(inbound.message) ||
                               std::holds_alternative<Base>(inbound.message);
    return carries_chain && !sender_has_leader && (is_waiting || has_seen_era_) ? Verdict::kIgnore
                                                                                : Verdict::kAccept;
  }
  has_seen_era_ = true;
  if (beat == nullptr || (is_waiting && !beat->satisfied)) {
    return Verdict::kIgnore;
  }
  hash_ = inbound.era;
  return Verdict::kAdopted;
}

}  // namespace cairn::replica
