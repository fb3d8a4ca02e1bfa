#pragma once
// The interface through which a rebuild (new_cluster.h) reads the chain of survivors or a backup.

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
  /// Next ends a batch with the block that reaches either limit. Each ledger syncs once per batch.
  static constexpr std::size_t kMaxBatchBlocks = 4096;
  static constexpr std::size_t kMaxBatchBytes = std::size_t{4} << 20;

  /// Null if the chain begins at genesis.
  using Base = std::shared_ptr<storage::CheckpointFile>;
  using Progress = std::function<void(std::uint64_t done, std::uint64_t total)>;

  virtual ~OldChain() = default;

  /// Requires: Open has succeeded.
  [[nodiscard]] virtual const BlockPtr& genesis() const = 0;
  /// Returns the approximate size of the base and blocks, or 0 if unknown.
  [[nodiscard]] virtual std::uintmax_t bytes() const = 0;
  /// Returns how many of the blocks up to `tip` are not known to be decided.
  [[nodiscard]] virtual Slot CountUndecided(Slot /*tip*/) const { return 0; }
  /// Returns when a majority signed the last block, or 0. Requires: Next has reached the end.
  [[nodiscard]] virtual Micros signed_at() const { return 0; }

  /// Writes the chain's base, if any, to `directory`/checkpoints. Call it once, before Next.
  [[nodiscard]] virtual Result<Base> Open(const std::string& directory,
                                          const Progress& progress) = 0;
  /// Returns the next batch of blocks after the base or genesis, each verified against its parent.
  /// An empty batch marks the end; only then is the whole chain authenticated. May be called from
  /// any thread, one call at a time.
  [[nodiscard]] virtual Result<std::vector<BlockPtr>> Next() = 0;
  /// Copies the saved signed heads that cover no block after `tip` into a new data directory.
  /// Requires: Next has reached the end.
  [[nodiscard]] virtual Status CopyHeads(const std::string& directory, Slot tip) const = 0;
};

}  // namespace cairn::offline
