#pragma once
// Makes proofs (core/chain/proof.h) of what a node has.

#include <cstdint>
#include <string>
#include <vector>

#include "base/common/block.h"
#include "base/common/status.h"
#include "core/chain/kept_tiles.h"
#include "core/chain/merkle_path.h"
#include "core/chain/proof.h"

namespace cairn::chain {

/// What a node keeps so that it can prove every block of its history.
struct Archive {
  SubtreeRoot history;            ///< FromLevels (core/chain/history_tree.h).
  std::vector<BlockPtr> changes;  ///< The blocks with a kIdentify request, ascending.
  /// Notes of heads, ascending: for each change after the first, one behind it that a majority of
  /// the signers before it signed.
  std::vector<std::string> heads;
  KeptTiles tiles = {};  ///< What `history` can read.
  /// If not 0, proofs continue the auditor's head of this size (core/chain/audit.h).
  std::uint64_t after = 0;
};

/// Proves the request at `index` of a decided block. `shown`: with its value. `head`: a note that a
/// majority of the present signers signed. Usage if the block has no such request, or the head does
/// not cover the block; Unavailable if something that the proof needs is missing.
[[nodiscard]] Result<Proof> ProveRequest(const Archive& archive, const Block& block,
                                         std::uint32_t index, bool shown, const std::string& head);
/// The part of that proof that the block alone gives. Refresh adds the rest. Usage if the block has no
/// such request.
[[nodiscard]] Result<Proof> BeginReceipt(const Block& block, std::uint32_t index, bool shown);
/// Proves a head by one of its blocks. `older`: also shows the root at this size, so that it can be
/// compared with a head that somebody remembers; 0, or a size beyond the head: none. Compacted if the
/// hashes for that size are dropped.
[[nodiscard]] Result<Proof> ProveHead(const Archive& archive, const Block& block,
                                      std::uint64_t older, const std::string& head);
/// The same proof under a newer head. It needs the history only, not the block. Compacted if the hash of
/// the block is dropped. The block of a renewal (core/chain/recovery.h) is proven under its kept head instead, by
/// the lists before it.
[[nodiscard]] Result<Proof> Refresh(const Archive& archive, Proof proof, const std::string& head);

}  // namespace cairn::chain
