#pragma once
// The id of a new lease, whichever door grants it.

#include <cstdint>

#include "api/lease.h"

namespace cairn::api {

/// Maps a random number to an id that cairn and etcd's clients spell alike. Those clients treat ids
/// as signed and omit leading zeros in lock keys, so the first of the 16 hex digits is 1 to 7.
[[nodiscard]] constexpr LeaseId LeaseIdFrom(std::uint64_t random) {
  constexpr LeaseId kFirst = LeaseId{1} << 60U;
  return kFirst + random % (7 * kFirst);
}

}  // namespace cairn::api
