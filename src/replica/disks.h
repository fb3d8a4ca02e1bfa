#pragma once
// Which nodes' disks are full, and what this node may still write (room.h).

#include <utility>
#include <vector>

#include "replica/core.h"
#include "replica/room.h"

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
  /// Whether this node's disk is no reason to leave the lead to another.
  [[nodiscard]] bool MayLead() const;
  /// Whether a leader may seal a block that can free space: a compaction, or a record of the cluster.
  [[nodiscard]] bool MayUseReserve() const;
  [[nodiscard]] bool MajorityHasRoom() const;
  [[nodiscard]] bool RoomForWrites() const;
  /// The nodes whose disks are full, ascending.
  [[nodiscard]] std::vector<NodeId> Full() const;

 private:
  const Core& core_;
  Room room_ = Room::kFree;
};

}  // namespace cairn::replica
