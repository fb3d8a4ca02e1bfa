// What the driver tells a replica about checkpoint files (install.h).

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "replica/install.h"
#include "replica/replica.h"

namespace cairn::replica {

void Replica::SetBase(const Base& base) {
  CAIRN_CHECK(base.slot >= core_.base.slot && base.slot <= core_.log().decided(),
              "a base moves up, and its block is decided");
  core_.base = base;
  learner_.OnBaseMoved();
  install_->OnBaseMoved();
}

void Replica::OnFileStored(Slot slot, BlockPtr block) {
  install_->OnFileStored(slot, std::move(block));
}

void Replica::SetFileBacklog(std::size_t bytes) { install_->SetFileBacklog(bytes); }

void Replica::NoteDamagedBase(checkpoint::IndexPtr index, std::span<const std::size_t> parts) {
  install_->NoteDamagedBase(std::move(index), parts);
}

bool Replica::HearsOneBelow(Slot slot) const {
  return std::ranges::any_of(core_.election.peers(), [&](NodeId node) {
    return core_.election.Linked(node, core_.now) && core_.election.Last(node)->decided < slot;
  });
}

}  // namespace cairn::replica
