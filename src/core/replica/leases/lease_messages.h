#pragma once
// The messages in which nodes exchange the ages of leases (lease_times.h), from cluster version 2
// on. A new leader queries all nodes, and a follower queries its leader.

#include <cstddef>
#include <cstdint>
#include <vector>

#include "api/lease.h"
#include "base/common/ballot.h"

namespace cairn::replica {

/// These limits keep the work for one message to a few milliseconds.
inline constexpr std::size_t kMaxAgesPerPage = 8192;
inline constexpr std::size_t kMaxRenewalsPerProbe = 2000;
/// Ages are capped at the longest TTL, beyond which they make no difference.
inline constexpr Micros kMaxLeaseAge = api::kMaxLeaseSeconds * kSecond;

struct LeaseAge {
  api::LeaseId id = 0;
  Slot granted = 0;
  Micros age = 0;  ///< At most kMaxLeaseAge.

  friend bool operator==(const LeaseAge&, const LeaseAge&) = default;
};

struct AgePage {
  std::vector<LeaseAge> ages = {};  ///< By ascending id. An omitted lease has age 0.
  api::LeaseId next = 0;  ///< The id at which the next page begins; 0 if this is the last.

  friend bool operator==(const AgePage&, const AgePage&) = default;
};

struct AskAges {
  Ballot ballot = {};        ///< The leader's.
  std::uint64_t number = 0;  ///< A random nonce, so that answers to earlier queries are ignored.
  api::LeaseId from = 0;
};

struct TellAges {
  Ballot ballot = {};
  std::uint64_t number = 0;
  Ballot covers = {};   ///< The ages cover all keep-alives that lower ballots have confirmed.
  Ballot vouched = {};  ///< The sender has confirmed no keep-alive in a higher ballot.
  AgePage page = {};
};

}  // namespace cairn::replica
