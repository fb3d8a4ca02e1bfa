#pragma once
// Which nodes' disks are full, and what this node may still write (room.h).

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

  /// Sets what this node's disk has room for. False if nothing changed.
  bool SetRoom(Room room) { return std::exchange(room_, room) != room; }
  [[nodiscard]] bool HasRoom() const { return room_ == Room::kFree; }
  /// Whether even the reserve is used up.
  [[nodiscard]] bool HasNone() const { return room_ == Room::kNone; }

  /// Whether this node may write a block that is not yet on its disk.
  [[nodiscard]] bool MayTake() const;
  [[nodiscard]] bool MayTake(Slot slot, const Hash& hash) const;
  /// Whether this node has room, or may use its reserve because too few others have room.
  [[nodiscard]] bool MayLead() const;
  /// The same for a linked peer, by its last heartbeat.
  [[nodiscard]] bool MayLead(const paxos::Heartbeat& peer) const {
    return !peer.full || (peer.reserve && !MajorityHasRoom());
  }
  /// Whether a leader may seal a block that can free space (reserve_use.h), or a record of the cluster.
  [[nodiscard]] bool MayUseReserve() const;
  [[nodiscard]] bool MajorityHasRoom() const { return IsMajority(false); }
  /// Whether a majority has room, be it only in its reserves.
  [[nodiscard]] bool MajorityHasReserve() const { return IsMajority(true); }
  [[nodiscard]] bool RoomForWrites() const;
  /// Those of this node and the voters whose disks are full, ascending.
  [[nodiscard]] std::vector<NodeId> Full() const;

  [[nodiscard]] Backpressure& backpressure() { return backpressure_; }
  [[nodiscard]] const Backpressure& backpressure() const { return backpressure_; }

 private:
  [[nodiscard]] bool IsMajority(bool with_reserves) const;
  /// Requires: the node is this one, or is linked.
  [[nodiscard]] bool HasSpace(NodeId node, bool with_reserve) const;
  /// Whether the next list of signers needs the signature of a node whose disk is full.
  [[nodiscard]] bool NeedsFullSigners() const;

  const Core& core_;
  Room room_ = Room::kFree;
  Backpressure backpressure_{core_};
};

}  // namespace cairn::replica
