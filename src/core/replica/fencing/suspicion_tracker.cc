#include "core/replica/fencing/suspicion_tracker.h"

#include <algorithm>

namespace cairn::replica {

std::optional<std::uint64_t> SuspicionTracker::Raise(NodeId peer, std::uint64_t new_nonce,
                                                     Micros now) {
  Suspicion& suspicion = suspicions_[peer];
  if (now >= suspicion.expires_at) {
    suspicion = {new_nonce, 0, 0};
  }
  suspicion.expires_at = now + ttl_;
  if (suspicion.asked_at != 0 && now < suspicion.asked_at + retry_interval_) {
    return std::nullopt;
  }
  suspicion.asked_at = now;
  return suspicion.nonce;
}

bool SuspicionTracker::Resolve(NodeId peer, std::uint64_t nonce) {
  const auto suspicion = suspicions_.find(peer);
  if (suspicion == suspicions_.end() || suspicion->second.nonce != nonce) {
    return false;
  }
  suspicions_.erase(suspicion);
  resolved_.insert(peer);
  return true;
}

NodeId SuspicionTracker::SuspectedBy(Micros now) const {
  const auto open = std::ranges::find_if(
      suspicions_, [&](const auto& suspicion) { return now < suspicion.second.expires_at; });
  return open == suspicions_.end() ? 0 : open->first;
}

}  // namespace cairn::replica
