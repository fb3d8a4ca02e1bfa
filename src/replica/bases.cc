// What a replica and its driver tell each other about checkpoint files (install.h, pruning.h).

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "replica/replica.h"
#include "replica/transfer/install.h"
#include "replica/transfer/pruning.h"

namespace cairn::replica {

void Replica::SetBase(const Base& base) {
  CAIRN_CHECK(base.slot >= core_.base.slot && base.slot <= core_.log().decided(),
              "a base moves up, and its block is decided");
  core_.base = base;
  // Pruned blocks leave memory too, so a node answers its peers as it would after a restart.
  core_.acceptor.Trim(std::min(base.slot, core_.machine->applied()), 0, 0);
  learner_.OnBaseMoved();
  install_->OnBaseMoved();
  RunPruning();
}

void Replica::OnFileStored(Slot slot, BlockPtr block) {
  if (const std::optional<HeldFile> file = install_->OnFileStored(slot, std::move(block))) {
    pruning_->OnFetched(*file);
    RunPruning();
  }
}

void Replica::SetFileBacklog(std::size_t bytes) { install_->SetFileBacklog(bytes); }

void Replica::NoteDamagedBase(checkpoint::IndexPtr index, std::span<const std::size_t> parts) {
  install_->NoteDamagedBase(std::move(index), parts);
}

void Replica::OnCheckpointTaken(const HeldFile& file) {
  pruning_->OnTaken(file);
  RunPruning();
  beat_at_ = 0;  // heartbeats go out at once: the leader waits for the digest
}

void Replica::OnFileLost(Slot slot) {
  pruning_->OnLost(slot);
  RunPruning();
}

void Replica::SetLiveBytes(std::uint64_t bytes) { pruning_->SetLiveBytes(bytes); }

void Replica::HoldBase(bool held) { pruning_->HoldBase(held); }

std::optional<Base> Replica::BaseToMove() const {
  return Ended() ? std::nullopt : pruning_->BaseToMove();
}

void Replica::RunPruning() {
  if (!Ended()) {
    pruning_->Run();
    if (pruning_->differs() != 0) {
      core_.Exit({ExitReason::Kind::kWrongState, pruning_->differs()});
    }
  }
}

void Replica::ProposePruning() {
  if (core_.acceptor.accepted() != core_.leader->ballot() || !core_.leader->Ready(core_.log()) ||
      !disks_.MayUseReserve()) {
    return;
  }
  if (std::optional<Request> record = pruning_->NextRecord()) {
    ExtendForCluster(std::move(*record));
  }
}

}  // namespace cairn::replica
