#pragma once
// The chain from which a cluster is rebuilt (new_cluster.h): that of survivors, or that of a backup.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "common/block.h"
#include "common/status.h"

namespace cairn::offline {

class OldChain {
 public:
  /// A piece ends with the block that reaches one of these. Each new ledger syncs once for each piece.
  static constexpr std::size_t kPieceBlocks = 4096;
  static constexpr std::size_t kPieceBytes = std::size_t{4} << 20;

  virtual ~OldChain() = default;

  [[nodiscard]] virtual const BlockPtr& genesis() const = 0;
  /// The approximate size of its blocks; 0: not known.
  [[nodiscard]] virtual std::uintmax_t bytes() const = 0;
  /// How many of the blocks up to `tip` are not known as decided.
  [[nodiscard]] virtual Slot DoubtedUpTo(Slot /*tip*/) const { return 0; }

  /// The next blocks, from slot 1 on, each verified against the one before. Empty: the chain has ended,
  /// and only now is all of it vouched for. It may be called on another thread, one call at a time.
  [[nodiscard]] virtual Result<std::vector<BlockPtr>> Next() = 0;
  /// Writes the kept heads that cover no block above `tip` into a new data directory. Requires: the
  /// chain has ended.
  [[nodiscard]] virtual Status CopyHeads(const std::string& directory, Slot tip) const = 0;
};

}  // namespace cairn::offline
