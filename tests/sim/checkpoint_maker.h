#pragma once
// Makes the checkpoint files of a world by the real code of src/core/checkpoint, and remembers all of them.

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "base/common/status.h"
#include "core/chain/history_tree.h"
#include "sim/checkpoint.h"
#include "sim/disk.h"

namespace cairn::sim {

class CheckpointMaker {
 public:
  /// Each file gets `padding` parts more, because the state of a run seldom fills one.
  explicit CheckpointMaker(std::size_t padding) : padding_(padding) {}

  /// `table` is the node's state after the block at `slot`. Equal states share the first one's file.
  Result<CheckpointPtr> Make(const Disk& disk, const kv::TableView& table, Slot slot);
  /// Null if no node has made such a file.
  [[nodiscard]] CheckpointPtr Find(const Hash& digest) const;

 private:
  /// Makes the history that of the disk's blocks, up to the slot at least.
  void Follow(const Disk& disk, Slot slot);

  std::size_t padding_;
  std::map<Hash, CheckpointPtr> made_;                                // by digest
  std::map<std::pair<Hash, std::uint64_t>, CheckpointPtr> by_state_;  // by block and DigestOf
  chain::HistoryTree tree_;
  std::vector<Hash> followed_;  // the blocks in the tree
  std::vector<std::vector<Hash>> levels_;
};

}  // namespace cairn::sim
