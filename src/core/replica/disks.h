#pragma once
// Tracks which nodes' disks are full, and decides what this node may still write (disk_space.h).

#include <utility>
#include <vector>

#include "core/replica/backpressure.h"
#include "core/replica/core.h"
#include "core/replica/room.h"

namespace cairn::replica {

class Disks {
 public:
  /// `core` is not owned.
  explicit Disks(const Core& core) : core_(core) {}

  /// Records the free space of this node's disk. Returns false if it is unchanged.
  bool SetRoom(Room room) { return std::exchange(room_, room) != room; }
  [[nodiscard]] bool HasRoom() const { return room_ == Room::kFree; }
  /// Whether even the reserve is used up.
  [[nodiscard]] bool HasNone() const { return room_ == Room::kNone; }

  /// Whether this node may store a new block, or the given block, which it may have already.
  [[nodiscard]] bool MayTake() const;
  [[nodiscard]] bool MayTake(Slot slot, const Hash& hash) const;
  /// Whether this node has free space, or may use its reserve because no majority has any.
  [[nodiscard]] bool MayLead() const;
  /// Applies the test of MayLead() to a connected peer's last heartbeat.
  [[nodiscard]] bool MayLead(const paxos::Heartbeat& peer) const {
    return !peer.full || (peer.reserve && !MajorityHasRoom());
  }
  /// Whether a leader may seal requests that free space (reserve_use.h), or cluster records.
  [[nodiscard]] bool MayUseReserve() const;
  [[nodiscard]] bool MajorityHasRoom() const { return IsMajority(false); }
  /// Whether a majority has free space if reserves are counted.
  [[nodiscard]] bool MajorityHasReserve() const { return IsMajority(true); }
  [[nodiscard]] bool RoomForWrites() const;
  /// Returns the ids of the full disks among this node and the connected voters, ascending.
  [[nodiscard]] std::vector<NodeId> Full() const;

  [[nodiscard]] Backpressure& backpressure() { return backpressure_; }
  [[nodiscard]] const Backpressure& backpressure() const { return backpressure_; }

 private:
  [[nodiscard]] bool IsMajority(bool with_reserves) const;
  /// Requires: the node is connected.
  [[nodiscard]] bool HasSpace(NodeId node, bool with_reserve) const;
  /// Whether the next list of signers needs the signature of a node whose disk is full.
  [[nodiscard]] bool NeedsFullSigners() const;

  const Core& core_;
  Room room_ = Room::kFree;
  Backpressure backpressure_{core_};
};

}  // namespace cairn::replica
