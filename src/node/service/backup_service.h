#pragma once
// Serves backups: sends the node's base, decided blocks and stored heads to the client, keeps the
// base from moving meanwhile, and records when a backup completes.
//
// The client reports completion to all nodes that it reaches, so the age of the last backup does
// not depend on which node served it. The record is the file `last-backup` in the data directory:
//
//   u64 last slot | u64 seconds since 1970 | u64 complement of their sum
//
// It is not synced. If it is lost or damaged, the node reports an older backup, never a newer one.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "api/call.h"
#include "core/engine/time_budgets.h"
#include "core/replica/replica.h"
#include "node/durable_state.h"
#include "node/ports/client_port.h"

namespace cairn::node {

/// Limits backups to a sixteenth of the loop's time while the store changes. Times are monotonic.
class BackupThrottle {
 public:
  /// Returns true and moves `call` into the queue if it has to wait.
  bool Postpone(engine::InboundCall& call, Micros now);
  /// Returns the postponed calls once their wait is over.
  [[nodiscard]] std::vector<engine::InboundCall> TakeDue(Micros now);
  [[nodiscard]] bool has_postponed() const { return !postponed_.empty(); }
  /// Records the CPU time of a call. The next call waits only if blocks were applied since the
  /// previous call.
  void RecordCall(Micros time, Slot applied, Micros now);

 private:
  std::vector<engine::InboundCall> postponed_;
  engine::DutyCycleLimiter limiter_;
  Slot applied_ = 0;  // As of the previous call.
};

class BackupService {
 public:
  /// The pointers are not owned.
  BackupService(replica::Replica* replica, const DurableState* durable);

  /// Serves one step of a backup. Returns kUnavailable if this node lacks the data; the client then
  /// retries or asks another node. `now` is monotonic.
  [[nodiscard]] Result<api::BackupPart> Serve(const api::BackupCall& call, Micros now);
  /// Returns true while a backup is running, so the base should not move. `now` is monotonic.
  [[nodiscard]] bool IsHoldingBase(Micros now) const;
  /// Sets the age and the slot of the last backup.
  void AddToReport(api::StatusReport* report) const;

 private:
  [[nodiscard]] Result<api::BackupPart> ServeBlocks(Slot first, Slot last) const;
  [[nodiscard]] Result<api::BackupPart> ServeHeads(Slot first, Slot last) const;
  [[nodiscard]] Result<api::BackupPart> RecordCompletion(Slot last);
  [[nodiscard]] Result<api::BackupPart> ServeBase(const api::BackupCall& call) const;
  void HoldBase(std::uint64_t backup, Micros now);

  replica::Replica* replica_;
  const DurableState* durable_;
  std::string path_;
  std::map<std::uint64_t, Micros> holds_;  // The time of each backup's last call.
  Slot last_backup_slot_ = 0;
  /// Seconds since 1970 of the last backup or, if there was none, of block 1 once it has been read.
  mutable std::optional<std::uint64_t> last_backup_seconds_;
};

}  // namespace cairn::node
