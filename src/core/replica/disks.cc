#include "core/replica/disks.h"

#include <algorithm>
#include <iterator>

namespace cairn::replica {

bool Disks::MayLead() const {
  return HasFreeSpace() || (space_ == DiskSpace::kReserveOnly && !MajorityHasFreeSpace());
}

bool Disks::MayStoreBlock() const {
  // A full node frees its disk only by following the others to their base.
  const Slot reached = std::max(core_.base.slot, core_.machine->retention().agreed.slot);
  return MayLead() || (space_ == DiskSpace::kReserveOnly &&
                       (core_.MaxPeerBase() > reached || NeedsFullSigners()));
}

bool Disks::NeedsFullSigners() const {
  const Signers& signers = core_.machine->signers().signers;
  const auto is_majority = [&](bool with_reserves) {
    const auto count = std::ranges::count_if(signers, [&](const auto& each) {
      const auto& [node, signer] = each;
      return core_.IsConnected(node) && core_.IncarnationOf(node) == signer.incarnation &&
             NodeHasSpace(node, with_reserves);
    });
    return static_cast<std::size_t>(count) >= QuorumOf(signers.size());
  };
  return !is_majority(false) && is_majority(true);
}

bool Disks::MayUseReserve() const {
  return MayLead() && (HasSpaceForWrites() || MajorityHasReserve());
}

bool Disks::MayStoreBlock(Slot slot, const Hash& hash) const {
  return HasFreeSpace() || core_.log().Has(slot, hash) || MayStoreBlock();
}

bool Disks::MajorityHasSpace(bool with_reserves) const {
  return core_.HasQuorum(core_.members(),
                         [&](NodeId node) { return NodeHasSpace(node, with_reserves); });
}

bool Disks::NodeHasSpace(NodeId node, bool with_reserve) const {
  if (node == core_.options.self) {
    return HasFreeSpace() || (with_reserve && !IsExhausted());
  }
  const paxos::Heartbeat& last = *core_.election.Last(node);
  return !last.full || (with_reserve && last.reserve);
}

bool Disks::HasSpaceForWrites() const { return FullNodes().empty() || MajorityHasFreeSpace(); }

std::vector<NodeId> Disks::FullNodes() const {
  std::vector<NodeId> full;
  if (!HasFreeSpace()) {
    full.push_back(core_.options.self);
  }
  std::ranges::copy_if(core_.election.peers(), std::back_inserter(full), [&](NodeId node) {
    return core_.election.Linked(node, core_.now) && core_.election.Last(node)->full &&
           core_.members().HasVoter(node);
  });
  std::ranges::sort(full);
  return full;
}

}  // namespace cairn::replica
