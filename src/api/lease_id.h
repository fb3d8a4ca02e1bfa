#pragma once
// The id of a new lease, whichever door grants it.

#include <cstdint>

#include "api/lease.h"

namespace cairn::api {

/// An id that cairn and clients of etcd spell alike. These take an id for a signed number, and leave
/// out leading zeros in the key of a lock: so the first of its 16 digits is 1 to 7.
[[nodiscard]] constexpr LeaseId LeaseIdFrom(std::uint64_t random) {
  constexpr LeaseId kFirst = LeaseId{1} << 60U;
  return kFirst + random % (7 * kFirst);
}

}  // namespace cairn::api
