#pragma once
// `cairn verify DIR` checks the disk of a stopped node: whether its blocks form the chain that the
// directory names, whether its memory of its promises is complete, and whether its state is the
// replay of its chain.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"
#include "core/replica/effects.h"

namespace cairn::offline {

struct VerifyCommand {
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
  Slot base_agreed_at = 0;  ///< The slot of the kPrune with the base's digest; 0: none was read.
  std::vector<replica::Hole> holes;  ///< Decided blocks that are known to be lost.
  std::optional<Slot> state;         ///< The slot that the compared state has applied.
  std::optional<Slot> first_bad;
  Status problem;  ///< If not ok: the first problem, as a sentence.
  /// Other problems, one sentence each. An altered head, for example, also shows in the blocks.
  std::vector<std::string> besides;
  /// What a power loss left of an unfinished write, one sentence each. This is not a fault.
  std::vector<std::string> torn;
  /// What else a person should know, one sentence each. These are no faults either.
  std::vector<std::string> notes;
};

/// Reads every block (hash, nonce, requests root and thereby all values, link, and the tip's hash
/// as the head names it). Then it checks whether ledger, guard and identity fit each other, whether
/// blocks are known to be lost, and whether state/ is the replay of the chain up to the slot that
/// it has applied (scratch_state.h says where that is made). Last come history/ with its heads, and
/// the checksums of the ledger's tables and of versions/. Changes nothing in the directory.
///
/// With a base, it first checks the whole checkpoint file against the digest in the ledger. The blocks are
/// then read from the base on, and the replay begins with the file's state. The base's kPrune must name that digest.
[[nodiscard]] VerifyReport Verify(const std::string& directory);

/// Prints the report. Returns the exit code (6 if anything does not verify).
[[nodiscard]] int RunVerify(const VerifyCommand& command);

}  // namespace cairn::offline
