#pragma once
// After `cairn prune`, erases the pruned values from this node's files, and reports the files that may keep
// some (api/erasure.h). A policy's own pruning only frees space: it can't afford to rewrite the state each time.

#include <memory>
#include <string>
#include <vector>

#include "api/status_report.h"
#include "node/durable_state.h"
#include "storage/state/state_eraser.h"

namespace cairn::node {

class Erasure {
 public:
  /// `durable` is not owned. `archive` is the folder for pruned blocks, or empty.
  Erasure(const DurableState* durable, std::string archive);

  /// Notices an admin's order. Call it once a turn, and after a move of the base.
  void NoteOrder();
  /// Call it once a tick. `is_ready`: the pruned blocks, their effects and the old checkpoints are deleted.
  void Poll(Micros now, bool is_ready);

  /// Whether an erasure is due or under way, and nothing obstructs it.
  [[nodiscard]] bool busy() const;
  /// Appends the notes for the node's status.
  void Describe(api::StatusReport* report) const;

 private:
  /// Lists the files outside the state that may still contain pruned values.
  [[nodiscard]] std::string FindLeftovers() const;

  const DurableState* durable_;
  const std::string archive_;
  Slot erased_;       // The base of the last complete erasure.
  Slot ordered_ = 0;  // The newest ordered checkpoint. The base may skip it.
  Slot due_ = 0;      // The newest ordered checkpoint that the base has reached.
  Slot base_ = 0;     // As of the last call of NoteOrder.
  std::unique_ptr<storage::StateEraser> eraser_;
  std::string leftovers_;
  bool is_archive_only_ = false;  // `leftovers_` lists nothing but the archive.
  Micros leftovers_until_ = 0;
};

}  // namespace cairn::node
