#include "client/recipes/lease_keeper.h"

#include <algorithm>

namespace cairn::client {

LeaseKeeper::LeaseKeeper(std::uint32_t seconds, Client* client)
    : client_(client), ttl_(seconds * kSecond), lease_{client->NewLeaseId(), seconds} {}

Status LeaseKeeper::Grant() {
  renewed_at_ = Now();
  const OperationResult granted = client_->Do({Op::kLease, {}, api::EncodeGrant(lease_)});
  return {granted.code, granted.message};
}

bool LeaseKeeper::Poll() {
  return client_->loop().Await<bool>([this](const Callback<bool>& done) { StartPoll(done); });
}

void LeaseKeeper::StartPoll(const Callback<bool>& done) {
  const Micros lost_at = LostAt();  // A reply after this time does not revive the lease.
  if (Now() >= lost_at) {
    return done(false);
  }
  StartKeyCheck([this, done, lost_at](bool has_key) {
    if (!has_key) {
      return done(false);
    }
    StartRenewal([this, done, lost_at](bool lives) { done(lives && Now() < lost_at); });
  });
}

void LeaseKeeper::StartKeyCheck(const Callback<bool>& done) {
  // Check once per renewal, and only early enough not to delay the next renewal.
  if (required_key_.empty() || Now() >= renewed_at_ + ttl_ / 6 ||
      std::exchange(key_checked_for_, renewed_at_) == renewed_at_) {
    return done(true);
  }
  call_ = api::Read{required_key_};
  StartExchange(&client_->loop(), client_->options(), "get", &call_,
                [done](const OperationResult& read) { done(read.code != Code::kNotFound); });
}

bool LeaseKeeper::HasTimeToRenew() const { return Now() < renewed_at_ + ttl_ / 2; }

bool LeaseKeeper::RenewIfDue() {
  return client_->loop().Await<bool>([this](const Callback<bool>& done) { StartRenewal(done); });
}

void LeaseKeeper::StartRenewal(const Callback<bool>& done) {
  client_->SetTimeout(std::min(client_->timeout(), ttl_ / 6));
  const Micros now = Now();
  if (now < renewed_at_ + ttl_ / 3) {
    return done(true);
  }
  call_ = api::LeaseCall{lease_.id, true};
  StartExchange(&client_->loop(), client_->options(), "lease request", &call_,
                [this, done, now](const OperationResult& reply) {
                  const bool has_ended = reply.ok() && api::DecodeLeases(reply.value).empty();
                  if (reply.ok() && !has_ended) {
                    renewed_at_ = now;  // The TTL restarted no earlier than this.
                  }
                  done(!has_ended);
                });
}

void LeaseKeeper::Revoke() {
  client_->SetTimeout(std::min(client_->timeout(), ttl_ / 6));
  (void)client_->Do({Op::kRevoke, {}, api::EncodeRevoke({lease_.id, 0})});
}

}  // namespace cairn::client
