#pragma once
// Builds proofs (proof.h) from the blocks, hashes and signed heads that a node stores.

#include <cstdint>
#include <string>
#include <vector>

#include "base/common/block.h"
#include "base/common/status.h"
#include "core/chain/kept_tiles.h"
#include "core/chain/merkle_path.h"
#include "core/chain/proof.h"

namespace cairn::chain {

/// The data that a node keeps in order to prove any block of its history.
struct ProofSource {
  SubtreeRootFn history;              ///< From MakeSubtreeRootFn (history_tree.h).
  std::vector<BlockPtr> key_changes;  ///< The blocks with a kIdentify request, ascending.
  /// Notes of heads in ascending order. For each key change but the first, there is a later head
  /// that a majority of the previous signers signed.
  std::vector<std::string> heads;
  KeptTiles tiles = {};  ///< The tiles that `history` can read.
  /// If not 0, proofs continue the auditor's kept head of this size (audit.h).
  std::uint64_t after = 0;
};

/// Proves the request at `index` of a decided block, with its value if `shown` is true. `head` is a
/// note signed by a majority of the current signers. Returns kUsage if there is no such request or
/// the head does not cover the block, and kUnavailable if data for the proof is missing.
[[nodiscard]] Result<Proof> ProveRequest(const ProofSource& source, const Block& block,
                                         std::uint32_t index, bool shown, const std::string& head);
/// Builds the part of a receipt that needs only the block; RefreshProof completes it. Returns
/// kUsage if the block has no such request.
[[nodiscard]] Result<Proof> BeginReceipt(const Block& block, std::uint32_t index, bool shown);
/// Proves a head through one of its blocks. If `older` is between 1 and the head's size, the proof
/// also shows the root at that size, for comparison with a saved head. Returns kCompacted if the
/// hashes for that size were dropped.
[[nodiscard]] Result<Proof> ProveHead(const ProofSource& source, const Block& block,
                                      std::uint64_t older, const std::string& head);
/// Rebuilds `proof` under a newer head, using only the history and not the block. Returns
/// kCompacted if the block's hash was dropped. Outside an audit, a renewal's block (recovery.h) is
/// instead proven under the first stored head that covers it, through the lists before the renewal.
[[nodiscard]] Result<Proof> RefreshProof(const ProofSource& source, Proof proof,
                                         const std::string& head);

}  // namespace cairn::chain
