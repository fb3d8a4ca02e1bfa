#include "core/replica/transfer/state_transfer.h"

#include <algorithm>

#include "base/common/check.h"

namespace cairn::replica {

StateTransfer::StateTransfer(Core& core, const Disks& disks, StateComparison& comparison,
                             const RecoveredState& recovered, std::function<void()> on_overruled)
    : core_(core),
      block_fetcher_(core, disks, recovered, std::move(on_overruled)),
      installer_(core, disks, block_fetcher_),
      pruning_(core, disks, installer_, comparison, recovered) {}

void StateTransfer::OnCheckpointTaken(const HeldFile& file) {
  pruning_.OnCheckpointTaken(file);
  RunPruning();
  core_.last_heartbeat_at = 0;  // Send heartbeats at once, because the leader waits for the digest.
}

void StateTransfer::OnFileStored(Slot slot, BlockPtr block) {
  if (const std::optional<HeldFile> file = installer_.OnFileStored(slot, std::move(block))) {
    pruning_.OnFileFetched(*file);
    RunPruning();
  }
}

void StateTransfer::OnFileLost(Slot slot) {
  pruning_.OnFileLost(slot);
  RunPruning();
}

void StateTransfer::SetBase(const Base& base) {
  CAIRN_CHECK(base.slot >= core_.base.slot && base.slot <= core_.log().decided(),
              "a base moves up, and its block is decided");
  core_.base = base;
  // Drop pruned blocks from memory too, so that the node answers peers as it would after a restart.
  core_.acceptor.Trim(std::min(base.slot, core_.machine->applied()), 0, 0);
  block_fetcher_.OnBaseMoved();
  installer_.OnBaseMoved();
  RunPruning();
}

void StateTransfer::Tick() {
  block_fetcher_.Poll(false);
  block_fetcher_.RequestLostBlocks();
  RunPruning();
  installer_.Tick();
}

void StateTransfer::Reset() {
  block_fetcher_.CancelCatchUp();
  installer_.Reset();
}

void StateTransfer::OnBase(NodeId from, const Base& base) {
  // A batch that begins below the peer's base would be requested in vain, even after its first
  // blocks are decided.
  block_fetcher_.CancelCatchUp();
  installer_.OnBase(from, base);
}

bool StateTransfer::PrepareWrite() {
  CAIRN_CHECK(!core_.exit_reason, "a replica that has stopped writes nothing");
  if (installer_.ready() && installer_.ConfirmInstall()) {
    core_.Exit({ExitReason::Kind::kInstalled});
    return true;
  }
  return block_fetcher_.has_repaired() || pruning_.NeedsWrite();
}

void StateTransfer::CompleteWrite() {
  core_.effects.write.repaired = block_fetcher_.TakeRepaired();
  if (core_.exit_reason) {  // PrepareWrite has decided to install.
    installer_.AddBase(&core_.effects.write);
    core_.effects.after_sync.clear();  // These may describe blocks that are never written.
    core_.effects.serve.clear();
  }
}

bool StateTransfer::OnApplied(const Block& block) {
  const bool must_take = pruning_.OnApplied(block);
  ExitIfStateIsWrong();
  return must_take;
}

void StateTransfer::RunPruning() {
  if (!core_.exit_reason) {
    pruning_.Update();
    ExitIfStateIsWrong();
  }
}

void StateTransfer::ExitIfStateIsWrong() {
  if (pruning_.mismatch_slot() != 0 && !core_.exit_reason) {
    core_.Exit({ExitReason::Kind::kWrongState, pruning_.mismatch_slot()});
  }
}

}  // namespace cairn::replica
