#pragma once
// Throttles writes when the disk's background work falls behind, so that the event loop never waits
// for a flush or a compaction. Heartbeats and promises continue meanwhile.
//
//   the state's writer is behind   the node applies no block
//   too many blocks are unapplied  a leader seals no block; a follower accepts and fetches none
//   the ledger's flush is behind   a leader seals no block; a follower accepts and fetches none

#include <utility>

#include "core/replica/core.h"

namespace cairn::replica {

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

}  // namespace cairn::replica
