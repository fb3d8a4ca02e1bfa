#pragma once
// Gives back the space that the state has taken for pruned blocks, after each move of the base and each start.
//
//   1 erase the effects of those blocks, some rows in each turn
//   2 wait for the ledger, whose space the next step may need
//   3 shrink the state's files (storage/state/state_shrinker.h)
//
// The index of versions does the same for itself (service/past.h).

#include <cstdint>
#include <memory>

#include "kv/effects_sweep.h"
#include "node/durable_state.h"
#include "storage/state/state_shrinker.h"

namespace cairn::node {

class SpaceKeeper {
 public:
  /// `durable` is not owned.
  explicit SpaceKeeper(const DurableState* durable)
      : durable_(durable), sweep_(durable->state.get()), said_(durable->base->slot()) {}

  /// Once a turn.
  void Work();
  /// Once a tick. `others_delete`: an old checkpoint or the index of versions still has space to give back.
  void Look(bool others_delete);

  /// Whether Work has rows to erase.
  [[nodiscard]] bool sweeps() const { return !sweep_.HasReached(durable_->base->slot()); }

 private:
  const DurableState* durable_;
  kv::EffectsSweep sweep_;
  Slot shrunk_ = 0;  // the base for which the last shrinker was made
  Slot said_;        // the last base of which the log has said that its space is back
  std::unique_ptr<storage::StateShrinker> shrinker_;
};

}  // namespace cairn::node
