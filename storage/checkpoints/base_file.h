#pragma once
// The checkpoint file that is a node's base at present. The state, the history tree, the ledger and the
// reads of the past all look here, so that they move to a new base together. All threads may use it.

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
  /// Makes the file the base. It reads the file's revision and blocks, and keeps them in memory. After an
  /// error of these reads nothing has changed. Requires: the state has applied the file's slot, or is not
  /// read until it has; no snapshot of the state is older.
  Status Set(std::shared_ptr<CheckpointFile> file);

  /// 0: there is no base.
  [[nodiscard]] Slot slot() const { return slot_.load(std::memory_order_acquire); }
  /// Null if there is no base.
  [[nodiscard]] std::shared_ptr<CheckpointFile> get() const;
  [[nodiscard]] kv::Base past() const;
  /// The blocks that the file keeps, ascending.
  [[nodiscard]] std::vector<BlockPtr> blocks() const;
  /// One of them. NotFound if the file keeps none for the slot.
  [[nodiscard]] Result<BlockPtr> Read(Slot slot) const;

 private:
  std::atomic<Slot> slot_ = 0;
  mutable std::mutex mutex_;  // for what follows
  std::shared_ptr<CheckpointFile> file_;
  kv::Base past_;
  std::vector<BlockPtr> blocks_;
};

}  // namespace cairn::storage
