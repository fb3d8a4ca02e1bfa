#pragma once
// Keeps a lease alive, through any node. The schedule is measured from the
// last renewal, in fractions of the TTL:
//   1/3      renewal is due; each attempt takes at most 1/6
//   2/3      the lease counts as lost
//   5/6      the work that the lease protects must have stopped
//   1        the cluster may expire the lease

#include <cstdint>
#include <string>
#include <utility>

#include "api/lease.h"
#include "client/client.h"

namespace cairn::client {

class LeaseKeeper {
 public:
  static constexpr Micros kPollInterval = kSecond / 20;

  /// `client` is not owned. Poll, RenewIfDue and Revoke cap its timeout at 1/6 of the TTL.
  LeaseKeeper(std::uint32_t seconds, Client* client);

  Status Grant();
  /// Renews the lease when due; call it every kPollInterval. Returns false if the lease is lost.
  bool Poll();
  /// Like Poll, for code that runs on the loop. This object must stay valid until `done`.
  void StartPoll(const Callback<bool>& done);
  /// Makes the lease also count as lost if `key` disappears. Poll checks this after each renewal.
  void RequireKey(std::string key) { required_key_ = std::move(key); }
  /// Like Poll, for a lease that protects nothing yet: returns false only if the cluster reports
  /// that the lease has ended.
  bool RenewIfDue();
  /// Returns true if one more renewal attempt fits in before the lease counts as lost.
  [[nodiscard]] bool HasTimeToRenew() const;
  /// Returns the time on the client's clock from which the lease counts as lost.
  [[nodiscard]] Micros LostAt() const { return renewed_at_ + ttl_ * 2 / 3; }
  /// Returns how long the protected work may take to stop after the lease is lost.
  [[nodiscard]] Micros GracePeriod() const { return ttl_ / 6; }
  /// Revokes the lease, which deletes its keys. If no node replies, the lease expires by itself.
  void Revoke();
  [[nodiscard]] api::LeaseId id() const { return lease_.id; }

 private:
  /// Reports false only if the cluster reports that the required key is gone.
  void StartKeyCheck(const Callback<bool>& done);
  void StartRenewal(const Callback<bool>& done);
  [[nodiscard]] Micros Now() const { return client_->environment().now(); }

  Client* client_;
  Micros ttl_;
  api::LeaseGrant lease_;
  api::CallBody call_;  // The call in flight.
  Micros renewed_at_ = 0;
  std::string required_key_;    // Empty if no key is required.
  Micros key_checked_for_ = 0;  // The value of renewed_at_ at the last key check.
};

}  // namespace cairn::client
