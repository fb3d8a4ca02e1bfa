#pragma once
// `cairn verify DIR` checks the data directory of a stopped node: the blocks must form the chain
// that the directory names, the durable record of promises must be complete, and the state must
// equal a replay of the chain.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"
#include "core/replica/effects.h"

namespace cairn::offline {

struct VerifyOptions {
  std::string directory;
  bool json = false;
};

struct VerifyReport {
  bool ok = false;
  std::uint64_t blocks = 0;  ///< Verified blocks before the first bad one, genesis included.
  std::uint64_t requests = 0;
  Slot tip = 0;  ///< The last block that was verified.
  Hash tip_hash;
  Slot decided = 0;
  Slot base = 0;  ///< The blocks between genesis and this slot are pruned, and are not counted.
  Slot base_agreed_at = 0;           ///< The slot of the kPrune with the base's digest; 0 if none.
  std::vector<replica::Hole> holes;  ///< Decided blocks that are known to be lost.
  std::optional<Slot> state;         ///< The applied slot of the state, if it was compared.
  std::optional<Slot> first_bad;
  Status problem;  ///< The first problem, unless `ok`.
  /// Further problems. For example, an altered head also causes a mismatch in the blocks.
  std::vector<std::string> other_problems;
  /// Describes the unfinished writes that a power loss left behind. These are not errors.
  std::vector<std::string> torn;
  /// Other messages for the user. These are not errors either.
  std::vector<std::string> notes;
};

/// Verifies the directory without changing it. Checks, in this order:
///
/// - the base, if any, against the digest in the ledger; its kPrune must name the same digest
/// - each block from the base on: hash, nonce, requests root (and so all values), parent link, and
///   the tip's hash against the head
/// - that ledger, guard and identity agree, and that no blocks are known to be lost
/// - that state/ equals a replay from the base up to its applied slot (see scratch_state.h)
/// - history/ with its signed heads, and the checksums of the ledger's tables and of versions/
[[nodiscard]] VerifyReport Verify(const std::string& directory);

/// Runs Verify, prints the report, and returns the exit code (6 if the directory is damaged).
[[nodiscard]] int RunVerify(const VerifyOptions& options);

}  // namespace cairn::offline
