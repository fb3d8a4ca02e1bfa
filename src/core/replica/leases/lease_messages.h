#pragma once
// The messages in which nodes tell each other the ages of leases (lease_times.h). A new leader asks
// all nodes, and a follower asks its leader. They are sent from cluster version 2 on.

#include <cstddef>
#include <cstdint>
#include <vector>

#include "api/lease.h"
#include "base/common/ballot.h"

namespace cairn::replica {

/// Ages in one message, and keep-alives in one Probe. Each is the work of a few milliseconds.
inline constexpr std::size_t kMostAges = 8192;
inline constexpr std::size_t kMostRenewals = 2000;
/// No lease lives longer, so a greater age says no more.
inline constexpr Micros kGreatestAge = api::kMaxLeaseSeconds * kSecond;

struct LeaseAge {
  api::LeaseId id = 0;
  Slot granted = 0;
  Micros age = 0;  ///< At most kGreatestAge.

  friend bool operator==(const LeaseAge&, const LeaseAge&) = default;
};

struct AgePage {
  std::vector<LeaseAge> ages = {};  ///< By ascending id. A lease that is left out has the age 0.
  api::LeaseId next = 0;            ///< The id at which the next page begins; 0: there is none.

  friend bool operator==(const AgePage&, const AgePage&) = default;
};

struct AskAges {
  Ballot ballot = {};        ///< The leader's.
  std::uint64_t number = 0;  ///< Random: an answer to an earlier question does not count.
  api::LeaseId from = 0;
};

struct TellAges {
  Ballot ballot = {};
  std::uint64_t number = 0;
  Ballot covers = {};   ///< The ages cover all keep-alives that lower ballots have confirmed.
  Ballot vouched = {};  ///< The sender has helped to confirm no keep-alive in a higher ballot.
  AgePage page = {};
};

}  // namespace cairn::replica
