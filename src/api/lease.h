#pragma once
// A lease deletes its keys unless a client renews it. Grants and revokes are requests in the chain
// (kLease, kRevoke). Renewals stay in the leader's memory (core/replica/leases/lease_clock.h).

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/types.h"

namespace cairn::api {

/// A random, nonzero number.
using LeaseId = std::uint64_t;

/// Maps a random number to an id that cairn and etcd's clients spell alike. Those clients treat ids
/// as signed and omit leading zeros in lock keys, so the first of the 16 hex digits is 1 to 7.
[[nodiscard]] constexpr LeaseId LeaseIdFromRandom(std::uint64_t random) {
  constexpr LeaseId kMinId = LeaseId{1} << 60U;
  return kMinId + random % (7 * kMinId);
}

/// Bounds on a lease's time to live.
inline constexpr std::uint32_t kMinLeaseSeconds = 1;
inline constexpr std::uint32_t kMaxLeaseSeconds = 365 * 24 * 3600;
/// The most leases in one answer; their encoding fits into 1 MiB.
inline constexpr std::size_t kMaxListedLeases = 50'000;

/// The value of a kLease request: u64 id | u32 seconds.
struct LeaseGrant {
  LeaseId id = 0;
  std::uint32_t seconds = 0;
};
[[nodiscard]] std::string EncodeGrant(const LeaseGrant& grant);
[[nodiscard]] std::optional<LeaseGrant> DecodeGrant(std::string_view bytes);
/// The value of a kRevoke request: u64 id | u64 granted.
struct LeaseRevoke {
  LeaseId id = 0;
  Slot granted = 0;  ///< The slot of the grant to revoke; 0 matches any.

  friend bool operator==(const LeaseRevoke&, const LeaseRevoke&) = default;
};
[[nodiscard]] std::string EncodeRevoke(const LeaseRevoke& revoke);
[[nodiscard]] std::optional<LeaseRevoke> DecodeRevoke(std::string_view bytes);

/// Asks the leader for a lease's remaining time, after renewing the lease if `renew` is set. Id 0
/// lists all leases and renews none.
struct LeaseCall {
  LeaseId id = 0;
  bool renew = false;
  /// Between nodes: if set, only this author's leases are visible.
  Author owner = {};

  friend bool operator==(const LeaseCall&, const LeaseCall&) = default;
};
struct LeaseState {
  LeaseId id = 0;
  std::uint32_t seconds = 0;  ///< The granted time to live.
  Micros remaining = 0;       ///< Time until expiry.

  friend bool operator==(const LeaseState&, const LeaseState&) = default;
};
/// Encodes the answer to a LeaseCall: u64 id | u32 seconds | u64 remaining for each lease found.
[[nodiscard]] std::string EncodeLeases(const std::vector<LeaseState>& leases);
[[nodiscard]] std::vector<LeaseState> DecodeLeases(std::string_view bytes);

}  // namespace cairn::api
