#pragma once
// A node's part in a backup: it sends its base, decided blocks and kept heads, keeps the base where it is
// meanwhile, and notes when a backup is complete.
//
// The client tells all nodes that it reaches, so the age of the last backup does not depend on the node
// that served it. The note is the file `last-backup` in the data directory:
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
#include "core/engine/shares.h"
#include "core/replica/replica.h"
#include "node/door/door.h"
#include "node/durable_state.h"

namespace cairn::node {

/// Limits backups to a sixteenth of the loop's time while the store changes. Times are monotonic.
class BackupPace {
 public:
  /// Takes the call and returns true if it has to wait.
  bool Postpone(engine::InboundCall& call, Micros now);
  /// Returns the postponed calls once their wait is over.
  [[nodiscard]] std::vector<engine::InboundCall> TakeDue(Micros now);
  [[nodiscard]] bool has_postponed() const { return !postponed_.empty(); }
  /// Records the processor time of a call. The next call waits only if blocks were applied since the
  /// previous call.
  void Took(Micros time, Slot applied, Micros now);

 private:
  std::vector<engine::InboundCall> postponed_;
  engine::SmallShare share_;
  Slot applied_ = 0;  // at the previous call
};

class Backups {
 public:
  /// Owns none of the pointers.
  Backups(replica::Replica* replica, const DurableState* durable);

  /// Unavailable if this node lacks the first block; the client then asks again, or another node.
  [[nodiscard]] Result<api::BackupPart> Serve(const api::BackupCall& call, Micros now);
  /// Whether a backup is under way, for which the base should stay. `now`: monotonic, as for Serve.
  [[nodiscard]] bool HoldsTheBase(Micros now) const;
  /// Sets the age and the slot of the last backup.
  void Describe(api::StatusReport* report) const;

 private:
  [[nodiscard]] Result<api::BackupPart> Blocks(Slot first, Slot last) const;
  [[nodiscard]] Result<api::BackupPart> Heads(Slot first, Slot last) const;
  [[nodiscard]] Result<api::BackupPart> Note(Slot last);
  [[nodiscard]] Result<api::BackupPart> PiecesOfBase(const api::BackupCall& call) const;
  void Hold(std::uint64_t backup, Micros now);

  replica::Replica* replica_;
  const DurableState* durable_;
  std::string path_;
  std::map<std::uint64_t, Micros> holds_;  // the time of each backup's last call
  Slot slot_ = 0;
  /// Seconds since 1970: of the last backup, or else of block 1, once that has been read.
  mutable std::optional<std::uint64_t> since_;
};

}  // namespace cairn::node
