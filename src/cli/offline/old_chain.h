#pragma once
// The chain from which a cluster is rebuilt (new_cluster.h): that of survivors, or that of a backup.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/common/block.h"
#include "base/common/status.h"
#include "storage/checkpoints/checkpoint_file.h"

namespace cairn::offline {

class OldChain {
 public:
  /// A piece ends with the block that reaches one of these. Each new ledger syncs once for each piece.
  static constexpr std::size_t kPieceBlocks = 4096;
  static constexpr std::size_t kPieceBytes = std::size_t{4} << 20;

  /// Null: the chain begins at genesis.
  using Base = std::shared_ptr<storage::CheckpointFile>;
  using Progress = std::function<void(std::uint64_t done, std::uint64_t all)>;

  virtual ~OldChain() = default;

  /// Requires: Open has succeeded.
  [[nodiscard]] virtual const BlockPtr& genesis() const = 0;
  /// The approximate size of its base and blocks; 0: not known.
  [[nodiscard]] virtual std::uintmax_t bytes() const = 0;
  /// How many of the blocks up to `tip` are not known as decided.
  [[nodiscard]] virtual Slot DoubtedUpTo(Slot /*tip*/) const { return 0; }
  /// The time at which a majority has signed its last block, or 0. Requires: the chain has ended.
  [[nodiscard]] virtual Micros signed_at() const { return 0; }

  /// Call it once, before Next. If the chain has a base, it writes that into checkpoints/ of the directory.
  [[nodiscard]] virtual Result<Base> Open(const std::string& directory,
                                          const Progress& progress) = 0;
  /// The next blocks, from the one above the base or genesis on, each verified against the one before. Empty: the chain has ended,
  /// and only now is all of it vouched for. It may be called on another thread, one call at a time.
  [[nodiscard]] virtual Result<std::vector<BlockPtr>> Next() = 0;
  /// Writes the kept heads that cover no block above `tip` into a new data directory. Requires: the
  /// chain has ended.
  [[nodiscard]] virtual Status CopyHeads(const std::string& directory, Slot tip) const = 0;
};

}  // namespace cairn::offline
