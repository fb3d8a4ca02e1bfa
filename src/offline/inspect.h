#pragma once
// Reads the data directory of a stopped or crashed node, for `cairn inspect`. It changes nothing
// and takes no lock, so it never keeps the node from starting.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/common/block.h"
#include "base/common/status.h"
#include "base/text/json.h"
#include "storage/directory/identity.h"
#include "storage/ledger/ledger.h"
#include "storage/ledger/ledger_fragments.h"

namespace cairn::offline {

struct DiskSummary {
  std::string directory;       ///< Absolute.
  storage::Identity identity;  ///< `identity.node` is 0 if the identity is unreadable.
  /// Empty if no copy is readable. `head->decided` includes the blocks that state/ has applied.
  std::optional<replica::LedgerHead> head;
  Hash tip_hash;
  Slot base = 0;
  std::optional<Slot> applied;        ///< The last slot in state/; empty without a usable state.
  std::vector<std::string> problems;  ///< One message for each damage found.
};

/// Returns an object with the fields ok, directory, node, cluster, incarnation, promised, accepted,
/// decided, tip, tip_hash, base, applied and problems. An unreadable field is null.
[[nodiscard]] text::Json DiskSummaryJson(const DiskSummary& disk);

class Inspection {
 public:
  /// Returns kUsage if the path is not a data directory or has a newer format, and kOther if a node
  /// is running on it or a read fails. Damage is not an error: it is listed in summary().problems.
  static Result<Inspection> Open(const std::string& path);

  [[nodiscard]] const DiskSummary& summary() const { return disk_; }

  /// Visits the slots in ascending order, passing null for a damaged block. `to` defaults to the
  /// tip; without `from`, at most ten slots are visited. Returns an error before the first visit if
  /// the ledger has no such slots.
  Status ReadBlocks(std::optional<Slot> from, std::optional<Slot> to,
                    const std::function<void(Slot, const BlockPtr&)>& visit);

 private:
  /// Adds a kIntegrity error to the problems and returns OK. Returns any other status unchanged.
  Status RecordDamage(const Status& status);
  Status ReadIdentity(const std::string& given_path);
  Status ReadLedger();
  Status ReadFragments();
  Status ReadState();

  DiskSummary disk_;
  std::unique_ptr<storage::Ledger> ledger_;
  std::unique_ptr<storage::LedgerFragments> fragments_;  // Used if the ledger does not open.
};

}  // namespace cairn::offline
