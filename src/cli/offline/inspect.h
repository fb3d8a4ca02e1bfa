#pragma once
// Reads what the data directory of a stopped or crashed node holds, for `cairn inspect`. It changes
// nothing and takes no lock, so it never keeps the node from starting.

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
  storage::Identity identity;  ///< Its node is 0 if it can't be read.
  /// Empty if no copy can be read. Its decided slot includes the blocks that state/ has applied.
  std::optional<replica::LedgerHead> head;
  Hash tip_hash;
  Slot base = 0;
  std::optional<Slot> applied;        ///< The last slot in state/; empty without a usable state.
  std::vector<std::string> problems;  ///< One sentence for each damage that was met.
};

/// Fields: ok directory node cluster incarnation promised accepted decided tip tip_hash base applied
/// problems. A field that can't be read is null.
[[nodiscard]] text::Json DiskSummaryJson(const DiskSummary& disk);

class Inspection {
 public:
  /// Returns kUsage if the path is no data directory or has a newer format, and kOther if a node uses
  /// it or the system refuses a read. Damage is no error: it appears in the summary's problems.
  static Result<Inspection> Open(const std::string& path);

  [[nodiscard]] const DiskSummary& summary() const { return disk_; }

  /// Visits the slots in ascending order; the block is null if it is damaged. Without `to`, the range
  /// ends at the tip, and without `from` it has at most ten slots. Returns an error before the first
  /// visit if the ledger has no such slots.
  Status ReadBlocks(std::optional<Slot> from, std::optional<Slot> to,
                    const std::function<void(Slot, const BlockPtr&)>& visit);

 private:
  /// Adds damage to the problems, and returns any other error.
  Status Tolerate(const Status& status);
  Status ReadIdentity(const std::string& given_path);
  Status ReadLedger();
  Status ReadFragments();
  Status ReadState();

  DiskSummary disk_;
  std::unique_ptr<storage::Ledger> ledger_;
  std::unique_ptr<storage::LedgerFragments> fragments_;  // Replaces a ledger that does not open.
};

}  // namespace cairn::offline
