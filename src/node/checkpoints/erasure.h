#pragma once
// Erases the pruned values from this node's files after `cairn prune`, and reports the files that
// may still contain some (api/erasure_notes.h). Automatic pruning only frees space, because
// rewriting the state each time would cost too much.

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

  /// Checks if an admin has requested an erasure. Call it once per turn, and after the base moves.
  void CheckForRequest();
  /// Starts or advances the erasure. Call it once per tick. `is_ready` means that the pruned
  /// blocks, their effects and the old checkpoints are deleted.
  void Poll(Micros now, bool is_ready);

  /// Returns true if an erasure is due or running, and nothing blocks it.
  [[nodiscard]] bool busy() const;
  void AddToReport(api::StatusReport* report) const;

 private:
  /// Lists the files outside the state that may still contain pruned values.
  [[nodiscard]] std::string FindLeftovers() const;

  const DurableState* durable_;
  const std::string archive_;
  Slot erased_base_;         // The base of the last complete erasure.
  Slot requested_slot_ = 0;  // The newest checkpoint of `cairn prune`. The base may skip it.
  Slot due_slot_ = 0;        // The newest such checkpoint that the base has reached.
  Slot base_ = 0;            // As of the last CheckForRequest.
  std::unique_ptr<storage::StateEraser> eraser_;
  std::string leftovers_;
  bool is_archive_only_ = false;  // `leftovers_` lists nothing but the archive.
  Micros leftovers_until_ = 0;
};

}  // namespace cairn::node
