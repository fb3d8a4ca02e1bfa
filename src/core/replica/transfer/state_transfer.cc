#include "core/replica/transfer/state_transfer.h"

#include <algorithm>

#include "base/common/check.h"

namespace cairn::replica {

StateTransfer::StateTransfer(Core& core, const Disks& disks, const Recovered& recovered,
                             std::function<void()> on_overruled)
    : core_(core),
      learner_(core, disks, recovered, std::move(on_overruled)),
      install_(core, disks, learner_),
      pruning_(core, disks, install_, recovered) {}

void StateTransfer::OnCheckpointTaken(const HeldFile& file) {
  pruning_.OnTaken(file);
  RunPruning();
  core_.beat_at = 0;  // Send heartbeats at once, because the leader waits for the digest.
}

void StateTransfer::OnFileStored(Slot slot, BlockPtr block) {
  if (const std::optional<HeldFile> file = install_.OnFileStored(slot, std::move(block))) {
    pruning_.OnFetched(*file);
    RunPruning();
  }
}

void StateTransfer::OnFileLost(Slot slot) {
  pruning_.OnLost(slot);
  RunPruning();
}

void StateTransfer::SetBase(const Base& base) {
  CAIRN_CHECK(base.slot >= core_.base.slot && base.slot <= core_.log().decided(),
              "a base moves up, and its block is decided");
  core_.base = base;
  // Drop pruned blocks from memory too, so that the node answers peers as it would after a restart.
  core_.acceptor.Trim(std::min(base.slot, core_.machine->applied()), 0, 0);
  learner_.OnBaseMoved();
  install_.OnBaseMoved();
  RunPruning();
}

void StateTransfer::Tick() {
  learner_.Run(false);
  learner_.AskForRepair();
  RunPruning();
  install_.Run();
}

void StateTransfer::Forget() {
  learner_.ForgetPieces();
  install_.Forget();
}

void StateTransfer::OnBase(NodeId from, const Base& base) {
  // A batch that begins below the peer's base would be requested in vain, even after its first
  // blocks are decided.
  learner_.ForgetPieces();
  install_.OnBase(from, base);
}

bool StateTransfer::PrepareWrite() {
  CAIRN_CHECK(!core_.exit_reason, "a replica that has stopped writes nothing");
  if (install_.ready() && install_.LookAgain()) {
    core_.Exit({ExitReason::Kind::kInstalled});
    return true;
  }
  return learner_.has_repaired() || pruning_.NeedsWrite();
}

void StateTransfer::CompleteWrite() {
  core_.effects.write.repaired = learner_.TakeRepaired();
  if (core_.exit_reason) {  // PrepareWrite has decided to install.
    install_.AddBase(&core_.effects.write);
    core_.effects.after_sync.clear();  // These may describe blocks that are never written.
    core_.effects.serve.clear();
  }
}

bool StateTransfer::OnApplied(const Block& block) {
  const bool take = pruning_.OnApplied(block);
  ExitIfStateIsWrong();
  return take;
}

void StateTransfer::RunPruning() {
  if (!core_.exit_reason) {
    pruning_.Run();
    ExitIfStateIsWrong();
  }
}

void StateTransfer::ExitIfStateIsWrong() {
  if (pruning_.differs() != 0 && !core_.exit_reason) {
    core_.Exit({ExitReason::Kind::kWrongState, pruning_.differs()});
  }
}

}  // namespace cairn::replica
