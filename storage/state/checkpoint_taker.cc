#include "storage/state/checkpoint_taker.h"

#include <utility>

#include "base/common/check.h"
#include "storage/checkpoints/checkpoint_builder.h"
#include "storage/state/frozen_state.h"

namespace cairn::storage {

CheckpointTaker::CheckpointTaker(std::string directory, Slot slot, State* state,
                                 const Ledger* ledger, chain::LevelReader levels)
    : directory_(std::move(directory)),
      slot_(slot),
      state_(state),
      ledger_(ledger),
      levels_(std::move(levels)),
      frozen_(state->Capture()),
      generation_(frozen_->generation()) {}

CheckpointTaker::~CheckpointTaker() { Cancel(); }

std::optional<CheckpointTaker::FileResult> CheckpointTaker::Poll() {
  const bool is_durable = state_->WriteUpTo(generation_);
  if (!worker_.started() && state_->generation() >= generation_ && !levels_(0, slot_, 1).empty()) {
    worker_.Post([this] { Run(); });
  }
  return is_durable && is_done_ ? result_ : std::nullopt;
}

void CheckpointTaker::Run() {
  const checkpoint::Source source{
      slot_, frozen_.get(), [this](Slot slot) { return ledger_->ReadDecided(slot); }, levels_};
  // A failed scan looks like the end of the table, so the callback must abort before the rename.
  FileResult result = CheckpointBuilder::Write(directory_, source, [this](std::size_t bytes) {
    bytes_.fetch_add(bytes, std::memory_order_relaxed);
    return frozen_->status().ok() && !is_cancelled_;
  });
  CAIRN_CHECK(frozen_->status().ok() || !result.ok(), "a checkpoint has the whole state");
  result_ = frozen_->status().ok() ? std::move(result) : FileResult(frozen_->status());
  frozen_.reset();
  is_done_ = true;
}

}  // namespace cairn::storage
