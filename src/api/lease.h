#pragma once
// Leases: keys that vanish when nobody keeps them alive. Grant and revoke are requests of the chain
// (kLease, kRevoke). A keep-alive is none: the leader remembers it (core/replica/leases/lease_clock.h).

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/types.h"

namespace cairn::api {

/// A random number, not 0.
using LeaseId = std::uint64_t;

/// Seconds that a lease may live without a keep-alive.
inline constexpr std::uint32_t kMinLeaseSeconds = 1;
inline constexpr std::uint32_t kMaxLeaseSeconds = 365 * 24 * 3600;
/// Leases in one answer: 1 MiB has room for them.
inline constexpr std::size_t kMostListedLeases = 50'000;

/// The value of a kLease request: u64 id | u32 seconds. Of a kRevoke request: u64 id | u64 slot of the
/// grant that is meant, 0: any.
struct LeaseGrant {
  LeaseId id = 0;
  std::uint32_t seconds = 0;
};
[[nodiscard]] std::string EncodeGrant(const LeaseGrant& grant);
[[nodiscard]] std::optional<LeaseGrant> DecodeGrant(std::string_view bytes);
struct LeaseEnd {
  LeaseId id = 0;
  Slot granted = 0;

  friend bool operator==(const LeaseEnd&, const LeaseEnd&) = default;
};
[[nodiscard]] std::string EncodeRevoke(const LeaseEnd& end);
[[nodiscard]] std::optional<LeaseEnd> DecodeRevoke(std::string_view bytes);

/// Asks the leader how long a lease still lives, after it has renewed it if `renew`. Id 0 asks for all
/// leases and renews none.
struct LeaseCall {
  LeaseId id = 0;
  bool renew = false;
  Author owner =
      {};  ///< Between nodes: there are only the leases of this author; none: there are all.

  friend bool operator==(const LeaseCall&, const LeaseCall&) = default;
};
struct LeaseState {
  LeaseId id = 0;
  std::uint32_t seconds = 0;  ///< As granted.
  Micros left = 0;            ///< Until it ends, unless it is kept alive.

  friend bool operator==(const LeaseState&, const LeaseState&) = default;
};
/// The value of the answer: u64 id | u32 seconds | u64 left each. Empty: there is no such lease.
[[nodiscard]] std::string EncodeLeases(const std::vector<LeaseState>& leases);
[[nodiscard]] std::vector<LeaseState> DecodeLeases(std::string_view bytes);

}  // namespace cairn::api
