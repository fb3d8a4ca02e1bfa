#include "node/checkpoints/space_keeper.h"

#include <spdlog/spdlog.h>

#include <utility>

namespace cairn::node {

void SpaceKeeper::Work() {
  if (sweeps() && !durable_->machine->paused() && !durable_->state->MayWait()) {
    sweep_.Step(durable_->base->slot());
  }
}

void SpaceKeeper::Look(bool others_delete) {
  if (shrinker_ != nullptr && !shrinker_->Poll()) {
    return;
  }
  shrinker_.reset();
  const Slot base = durable_->base->slot();
  if ((shrunk_ == base && said_ == base) || sweeps() || durable_->ledger->IsReclaiming()) {
    return;
  }
  if (std::exchange(shrunk_, base) != base) {
    shrinker_ = std::make_unique<storage::StateShrinker>(
        durable_->state.get(), durable_->base->get()->index()->file_bytes());
  } else if (!others_delete) {
    said_ = base;
    // The ledger has logged its failure.
    if (durable_->ledger->AwaitReclaim().ok()) {
      spdlog::info("has freed the space of the blocks below slot {}", base);
    }
  }
}

}  // namespace cairn::node
