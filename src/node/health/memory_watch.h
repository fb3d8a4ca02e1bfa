#pragma once
// How a running node looks after its memory: room and speed of the disk, damage, forgetting.

#include <optional>
#include <string>

#include "core/replica/replica.h"
#include "node/durable_state.h"
#include "node/health/disk_watch.h"
#include "node/health/scrub.h"
#include "node/health/state_monitor.h"
#include "storage/directory/damage.h"

namespace cairn::node {

class MemoryWatch {
 public:
  /// Nothing is owned.
  /// Without `keeps_reserve` the node fills its disk, which suits only data that is thrown away.
  MemoryWatch(replica::Replica* replica, DurableState* memory, bool keeps_reserve);

  /// Once a tick: checks the disk, the scrub, and what the replica has learned about its own
  /// memory. `plays_full`: a stop (faults/stops.h) says that the disk is full. `kept`: Checkpointer::RoomToKeep.
  void Look(Micros now, bool plays_full, std::uint64_t kept);
  /// A commit took so long.
  void NoteSync(Micros took) { disk_.Note(took); }
  /// Handles a block or a file of the state that could not be used. The next start salvages damage.
  /// A read that failed for another reason is logged, and the next pass of the scrub tries it
  /// again.
  void OnBadRead(const Status& problem, Micros now);
  /// The ledger has taken a peer's base, from which the next start loads the state.
  void OnNewBase();
  /// This node's state is not that of the quorum. `slot` names the checkpoint that shows this, or is 0.
  void OnWrongState(Slot slot);
  /// Gives up all data of this node: the next start begins with nothing, as a new incarnation.
  void Wipe();

  /// See Node::must_restart.
  [[nodiscard]] const std::optional<std::string>& must_restart() const { return must_restart_; }
  [[nodiscard]] const DiskWatch& disk() const { return disk_; }
  [[nodiscard]] const Scrub& scrub() const { return scrub_; }
  [[nodiscard]] const StateMonitor& state() const { return state_; }
  [[nodiscard]] StateMonitor& state() { return state_; }
  /// The last complaint about the speed of the disk.
  [[nodiscard]] const std::optional<std::string>& slow_disk() const { return slow_disk_; }
  /// The last read that failed without being damage.
  [[nodiscard]] const std::optional<std::string>& unreadable() const { return unreadable_; }

 private:
  void OnDamage(storage::DamagedPart part, const std::string& reason, Slot slot = 0);
  /// If preparing the directory for the restart has failed, that error replaces `why`.
  void RequestRestart(const std::string& why, const Status& prepared = Status::Ok());

  replica::Replica* replica_;
  DurableState* memory_;
  bool keeps_reserve_;
  DiskWatch disk_;
  Scrub scrub_;
  StateMonitor state_;
  std::optional<std::string> slow_disk_;
  std::optional<std::string> unreadable_;
  Micros unreadable_at_ = 0;
  std::optional<std::string> must_restart_;
};

}  // namespace cairn::node
