#pragma once
// Holds the checkpoint file that is the node's current base. The state, the history tree, the
// ledger and historical reads share it, so that they switch to a new base together. Thread-safe.

#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/common/block.h"
#include "base/common/status.h"
#include "core/kv/base.h"
#include "storage/checkpoints/checkpoint_file.h"

namespace cairn::storage {

class BaseFile {
 public:
  /// Makes `file` the base, and caches its revision and blocks. Changes nothing if a read fails.
  /// Requires: the state has applied the file's slot, or is not read until it has; no snapshot of
  /// the state is older than that slot.
  Status Set(std::shared_ptr<CheckpointFile> file);

  /// Returns 0 if there is no base.
  [[nodiscard]] Slot slot() const { return slot_.load(std::memory_order_acquire); }
  /// Returns null if there is no base.
  [[nodiscard]] std::shared_ptr<CheckpointFile> get() const;
  [[nodiscard]] kv::Base kv_base() const;
  /// Returns the blocks that the file keeps, in slot order.
  [[nodiscard]] std::vector<BlockPtr> blocks() const;
  /// Returns kNotFound if the file keeps no block for the slot.
  [[nodiscard]] Result<BlockPtr> ReadBlock(Slot slot) const;

 private:
  std::atomic<Slot> slot_ = 0;
  mutable std::mutex mutex_;  // Guards the members below.
  std::shared_ptr<CheckpointFile> file_;
  kv::Base kv_base_;
  std::vector<BlockPtr> blocks_;
};

}  // namespace cairn::storage
