#pragma once
// Monitors the storage of a running node: free space, sync latency, corruption, lost files, and a
// state that differs from the quorum's. A running node does not repair its databases. This class records the
// problem in the data directory and requests a restart, and the next start does the repair.

#include <optional>
#include <string>

#include "core/replica/replica.h"
#include "node/durable_state.h"
#include "node/health/disk_monitor.h"
#include "node/health/scrub.h"
#include "node/health/state_monitor.h"
#include "storage/directory/damage.h"

namespace cairn::node {

class StorageMonitor {
 public:
  /// The pointers are not owned. Without `keeps_reserve` the node may fill its disk, which suits
  /// only throwaway data.
  StorageMonitor(replica::Replica* replica, DurableState* durable, bool keeps_reserve);

  /// Checks the disk, the scrub's results, and whether the replica has found its disk stale. Call
  /// it once per tick. `simulate_full` is set by an injected fault (node/faults/fault_injector.h).
  /// `extra_reserve` is Checkpointer::ExtraReserve.
  void Poll(Micros now, bool simulate_full, std::uint64_t extra_reserve);
  /// Call it before the votes on the commit, which it prevents if the commit went to a lost file.
  void OnCommit(Micros took);
  /// Corrects the replica's status if files are lost.
  void AddLoss(api::ReplicaStatus* status) const;
  /// Handles a failed read. For kIntegrity it requests a restart, which salvages the ledger. Any
  /// other error is logged, and the next scrub pass retries the read.
  void OnReadError(const Status& problem, Micros now);
  /// Requests a restart, to load the state from a base that was fetched from a peer.
  void OnNewBase();
  /// Requests a restart that rebuilds the state, which differs from the quorum's. `slot` is the
  /// checkpoint that revealed the difference, or 0.
  void OnWrongState(Slot slot);
  /// Discards all data of this node. The next start begins empty, as a new incarnation.
  void Wipe();

  /// See Node::restart_reason.
  [[nodiscard]] const std::optional<std::string>& restart_reason() const { return restart_reason_; }
  [[nodiscard]] const DiskMonitor& disk() const { return disk_; }
  [[nodiscard]] const Scrub& scrub() const { return scrub_; }
  [[nodiscard]] const StateMonitor& state() const { return state_; }
  [[nodiscard]] StateMonitor& state() { return state_; }
  /// Returns the last warning about slow syncs.
  [[nodiscard]] const std::optional<std::string>& slow_disk_warning() const {
    return slow_disk_warning_;
  }
  /// Returns the last read error that was not corruption, for a minute after it occurred.
  [[nodiscard]] const std::optional<std::string>& read_error() const { return read_error_; }
  /// Describes the lost files; empty if there are none.
  [[nodiscard]] const std::string& loss() const { return loss_; }

 private:
  /// Stops voting unless `path` is empty. Returns whether any file has been lost.
  bool NoteLostFile(const std::string& path);
  void PollFiles(Micros now);
  void OnDamage(storage::DamagedPart part, const std::string& reason, Slot slot = 0);
  /// If `prepared`, the result of preparing the directory, is an error, it replaces `why`.
  void RequestRestart(const std::string& why, const Status& prepared = Status::Ok());

  replica::Replica* replica_;
  DurableState* durable_;
  bool keeps_reserve_;
  DiskMonitor disk_;
  Scrub scrub_;
  StateMonitor state_;
  std::optional<std::string> slow_disk_warning_;
  std::optional<std::string> read_error_;
  Micros read_error_at_ = 0;
  std::optional<std::string> restart_reason_;
  Micros check_files_at_ = 0;
  std::string lost_path_;                  // The first one that was found.
  std::optional<std::size_t> lost_count_;  // At the last check.
  std::string loss_;
};

}  // namespace cairn::node
