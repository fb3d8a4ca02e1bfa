#pragma once
// Tracks which nodes' disks are full, and decides what this node may still write (disk_space.h).

#include <utility>
#include <vector>

#include "core/replica/backpressure.h"
#include "core/replica/core.h"
#include "core/replica/disk_space.h"

namespace cairn::replica {

class Disks {
 public:
  /// `core` is not owned.
  explicit Disks(const Core& core) : core_(core) {}

  /// Records the free space of this node's disk. Returns false if it is unchanged.
  bool SetSpace(DiskSpace space) { return std::exchange(space_, space) != space; }
  [[nodiscard]] bool HasFreeSpace() const { return space_ == DiskSpace::kAvailable; }
  /// Whether even the reserve is used up.
  [[nodiscard]] bool IsExhausted() const { return space_ == DiskSpace::kExhausted; }

  /// Whether this node may store a new block, or the given block, which it may have already.
  [[nodiscard]] bool MayStoreBlock() const;
  [[nodiscard]] bool MayStoreBlock(Slot slot, const Hash& hash) const;
  /// Whether this node has free space, or may use its reserve because no majority has any.
  [[nodiscard]] bool MayLead() const;
  /// Applies the test of MayLead() to a connected peer's last heartbeat.
  [[nodiscard]] bool MayLead(const paxos::Heartbeat& peer) const {
    return !peer.full || (peer.reserve && !MajorityHasFreeSpace());
  }
  /// Whether a leader may seal requests that free space (reserve_use.h), or cluster records.
  [[nodiscard]] bool MayUseReserve() const;
  [[nodiscard]] bool MajorityHasFreeSpace() const { return MajorityHasSpace(false); }
  /// Whether a majority has free space if reserves are counted.
  [[nodiscard]] bool MajorityHasReserve() const { return MajorityHasSpace(true); }
  [[nodiscard]] bool HasSpaceForWrites() const;
  /// Returns the ids of the full disks among this node and the connected voters, ascending.
  [[nodiscard]] std::vector<NodeId> FullNodes() const;

  [[nodiscard]] Backpressure& backpressure() { return backpressure_; }
  [[nodiscard]] const Backpressure& backpressure() const { return backpressure_; }

 private:
  [[nodiscard]] bool MajorityHasSpace(bool with_reserves) const;
  /// Requires: the node is connected.
  [[nodiscard]] bool NodeHasSpace(NodeId node, bool with_reserve) const;
  /// Whether the next list of signers needs the signature of a node whose disk is full.
  [[nodiscard]] bool NeedsFullSigners() const;

  const Core& core_;
  DiskSpace space_ = DiskSpace::kAvailable;
  Backpressure backpressure_{core_};
};

}  // namespace cairn::replica
