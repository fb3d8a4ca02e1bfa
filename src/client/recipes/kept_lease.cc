#include "client/recipes/kept_lease.h"

#include <algorithm>

#include "base/system/clock.h"

namespace cairn::client {

KeptLease::KeptLease(std::uint32_t seconds, Client* client)
    : client_(client), life_(seconds * kSecond), lease_{client->NewLeaseId(), seconds} {}

Status KeptLease::Grant() {
  renewed_ = system::MonotonicNow();
  const OperationResult granted = client_->Do({Op::kLease, {}, api::EncodeGrant(lease_)});
  return {granted.code, granted.message};
}

bool KeptLease::Keep() {
  const Micros lost_at = LostAt();  // A reply after this time does not revive the lease.
  return system::MonotonicNow() < lost_at && HasKey() && Renew() &&
         system::MonotonicNow() < lost_at;
}

bool KeptLease::HasKey() {
  // Check once per renewal, and only early enough not to delay the next renewal.
  if (key_.empty() || system::MonotonicNow() >= renewed_ + life_ / 6 ||
      std::exchange(looked_after_, renewed_) == renewed_) {
    return true;
  }
  return client_->Get(key_).code != Code::kNotFound;
}

bool KeptLease::IsFresh() const { return system::MonotonicNow() < renewed_ + life_ / 2; }

bool KeptLease::Renew() {
  client_->SetTimeout(std::min(client_->timeout(), life_ / 6));
  const Micros now = system::MonotonicNow();
  if (now < renewed_ + life_ / 3) {
    return true;
  }
  const OperationResult kept = client_->AskLease({lease_.id, true});
  if (!kept.ok()) {
    return true;
  }
  if (api::DecodeLeases(kept.value).empty()) {
    return false;
  }
  renewed_ = now;  // The TTL restarted no earlier than this.
  return true;
}

void KeptLease::End() {
  client_->SetTimeout(std::min(client_->timeout(), life_ / 6));
  (void)client_->Do({Op::kRevoke, {}, api::EncodeRevoke({lease_.id, 0})});
}

}  // namespace cairn::client
