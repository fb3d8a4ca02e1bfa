#include "client/recipes/lease_keeper.h"

#include <algorithm>

#include "base/system/clock.h"

namespace cairn::client {

LeaseKeeper::LeaseKeeper(std::uint32_t seconds, Client* client)
    : client_(client), ttl_(seconds * kSecond), lease_{client->NewLeaseId(), seconds} {}

Status LeaseKeeper::Grant() {
  renewed_at_ = system::MonotonicNow();
  const OperationResult granted = client_->Do({Op::kLease, {}, api::EncodeGrant(lease_)});
  return {granted.code, granted.message};
}

bool LeaseKeeper::Poll() {
  const Micros lost_at = LostAt();  // A reply after this time does not revive the lease.
  return system::MonotonicNow() < lost_at && HasKey() && RenewIfDue() &&
         system::MonotonicNow() < lost_at;
}

bool LeaseKeeper::HasKey() {
  // Check once per renewal, and only early enough not to delay the next renewal.
  if (required_key_.empty() || system::MonotonicNow() >= renewed_at_ + ttl_ / 6 ||
      std::exchange(key_checked_for_, renewed_at_) == renewed_at_) {
    return true;
  }
  return client_->Get(required_key_).code != Code::kNotFound;
}

bool LeaseKeeper::HasTimeToRenew() const { return system::MonotonicNow() < renewed_at_ + ttl_ / 2; }

bool LeaseKeeper::RenewIfDue() {
  client_->SetTimeout(std::min(client_->timeout(), ttl_ / 6));
  const Micros now = system::MonotonicNow();
  if (now < renewed_at_ + ttl_ / 3) {
    return true;
  }
  const OperationResult reply = client_->AskLease({lease_.id, true});
  if (!reply.ok()) {
    return true;
  }
  if (api::DecodeLeases(reply.value).empty()) {
    return false;
  }
  renewed_at_ = now;  // The TTL restarted no earlier than this.
  return true;
}

void LeaseKeeper::Revoke() {
  client_->SetTimeout(std::min(client_->timeout(), ttl_ / 6));
  (void)client_->Do({Op::kRevoke, {}, api::EncodeRevoke({lease_.id, 0})});
}

}  // namespace cairn::client
