#pragma once
// Decides what a node may still write when disks are full (Disks) or slow (Backpressure).
//
// A node refuses new blocks long before its disk is really full, and keeps the rest as a reserve.
// If the disks of a majority are full, no leader seals writes, but blocks in flight are finished
// from the reserve, because reads wait for them (R9). The reserve also holds whatever frees space:
// deletes, lease revokes, compactions, pruning and member changes.

#include <cstdint>
#include <utility>
#include <vector>

#include "core/replica/core.h"

namespace cairn::replica {

enum class DiskSpace : std::uint8_t {
  kAvailable,    ///< Anything may be written.
  kReserveOnly,  ///< Only blocks that a cluster with full disks needs to finish or free space.
  kExhausted,    ///< No blocks; only promises and other data that does not grow.
};

/// Throttles writes when the disk's background work falls behind, so that the event loop never
/// waits for a flush or a compaction. Heartbeats and promises continue meanwhile.
///
///   the state's writer is behind   the node applies no block
///   too many blocks are unapplied  a leader seals no block; a follower accepts and fetches none
///   the ledger's flush is behind   a leader seals no block; a follower accepts and fetches none
class Backpressure {
 public:
  /// A node counts as hung once background work has blocked it for this long.
  static constexpr Micros kHungTimeout = 15 * kSecond;

  /// `core` is not owned.
  explicit Backpressure(const Core& core) : core_(core), updated_at_(core.now) {}

  void SetFlushBehind(bool is_behind) { is_flush_behind_ = is_behind; }
  /// Updates the wait times. Call it whenever the clock advances.
  void Advance() {
    const Micros elapsed = core_.now - std::exchange(updated_at_, core_.now);
    const Slot applied = core_.machine->applied();
    const bool has_applied = std::exchange(applied_, applied) != applied;
    const bool is_active = IsActive();
    current_wait_ = is_active && !has_applied ? current_wait_ + elapsed : 0;
    total_wait_ += is_active ? elapsed : 0;
  }

  /// Whether background work delays blocks. No event signals the end, so the driver must poll.
  [[nodiscard]] bool IsActive() const {
    return is_flush_behind_ || (CountUnapplied() > 0 && core_.machine->MayWait());
  }
  /// R8: a hung node must not lead, because the others could continue without it.
  [[nodiscard]] bool IsHung() const { return current_wait_ >= kHungTimeout; }
  [[nodiscard]] Micros current_wait() const { return current_wait_; }
  [[nodiscard]] Micros total_wait() const { return total_wait_; }

  [[nodiscard]] bool MaySeal() const {
    return !is_flush_behind_ && CountUnapplied() < 2 * core_.options.max_slots_in_flight;
  }
  [[nodiscard]] bool MayAccept() const {
    return MaySeal() ||
           (!is_flush_behind_ && core_.log().decided_bytes() <= core_.options.max_unapplied_bytes);
  }

 private:
  [[nodiscard]] Slot CountUnapplied() const {
    return core_.log().decided() - core_.machine->applied();
  }

  const Core& core_;
  bool is_flush_behind_ = false;
  Micros updated_at_;
  Slot applied_ = 0;  // At the last Advance.
  Micros current_wait_ = 0;
  Micros total_wait_ = 0;
};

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
  /// Whether ordinary writes are allowed: a majority has free space, or no known disk is full.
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
