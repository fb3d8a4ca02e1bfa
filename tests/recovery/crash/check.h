#pragma once
// The checker of the crash loop: compares what the clients saw with the chain that is left.
//
//   C1  each key's operations are linearizable (sim/history.h)
//   C2  an acknowledged write is applied: its first place in the chain is the slot of the answer
//   C3  a write that was refused as surely not applied is not applied
//   C4  the chain contains only requests of clients
//   C5  the result of a read or a deletion agrees with the chain at that slot
//   C6  no value is damaged, and all answers are ok, not_found, unavailable or unknown_outcome
//
// A request may be in two blocks if its client retried it; it is applied in the first one (R10). A
// request with a lower sequence than an applied one of the same client is no longer applied,
// because these clients have one request open at a time.
//
// A history begins at the chain's last restore (kSkip), and has keys of its own. The blocks below
// belong to the history before it.

#include <cstdint>
#include <string>
#include <vector>

#include "recovery/crash/record.h"

namespace cairn::crash {

struct Verdict {
  std::uint64_t keys = 0;
  std::uint64_t operations = 0;           ///< All operations in the history.
  std::uint64_t acknowledged_writes = 0;  ///< All of them were applied, if there is no breach.
  std::uint64_t reads = 0;                ///< Reads with an answer.
  std::uint64_t refused = 0;
  std::uint64_t unknown_applied = 0;  ///< Writes of unknown outcome that are in the chain.
  std::uint64_t unknown_absent = 0;   ///< Writes of unknown outcome that are not in the chain.
  std::uint64_t asked_again = 0;      ///< Second places in the chain, not applied.
  std::uint64_t readmissions = 0;     ///< Blocks that readmit a node, since the last restore.
  std::uint64_t watched = 0;          ///< Changes that the watchers saw, all together.
  std::uint64_t leases = 0;           ///< Leases that were granted.
  /// Sentences that name the rule and the operation: at most kMaxBreaches of them. breach_count
  /// counts all breaches.
  std::vector<std::string> breaches;
  std::uint64_t breach_count = 0;
};

inline constexpr std::size_t kMaxBreaches = 20;

[[nodiscard]] Verdict Judge(const std::vector<Record>& history,
                            const std::vector<ChainBlock>& chain);

}  // namespace cairn::crash
