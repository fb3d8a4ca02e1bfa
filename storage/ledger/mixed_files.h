#pragma once
// Detects that one data directory was copied over another. The copy replaces the files that both
// have, such as CURRENT, and leaves the others, which RocksDB would then replay or delete. The
// checks use only evidence that no crash, power loss or bit rot can produce. They return kUsage, so
// that no salvage changes the directory.

#include <cstdint>
#include <optional>
#include <string>

#include "base/common/status.h"
#include "rocksdb/wal_filter.h"
#include "storage/ledger/guard.h"

namespace cairn::storage {

/// Checks the file names in `directory`/ledger, and returns OK if they can't be read. The state
/// needs no such check: it replays no log, and startup rebuilds it unless it matches the chain.
Status CheckNotMixed(const std::string& directory);

/// Checks the ledger's logs while RocksDB opens it, and fails the open before a repeated sequence
/// number can abort the process. RocksDB does not use the filter after the open.
class LogOrderCheck final : public rocksdb::WalFilter {
 public:
  LogOrderCheck(std::string directory, const std::optional<GuardRecord>& guard);
  const char* Name() const override { return "LogOrderCheck"; }

  WalProcessingOption LogRecordFound(unsigned long long number, const std::string& log,
                                     const rocksdb::WriteBatch& batch,
                                     rocksdb::WriteBatch* replacement, bool* replaces) override;

  /// Returns kUsage if two logs come from different ledgers. Disorder within a log is damage.
  [[nodiscard]] const Status& status() const { return status_; }
  /// Returns true if the first batch of a log has its head outside the default column family.
  [[nodiscard]] bool has_seen_moved_head() const { return has_seen_moved_head_; }

 private:
  std::string directory_;
  Incarnation guard_incarnation_;  // 0 if the guard names none.
  std::string current_log_;
  bool log_matches_guard_ = false;
  bool has_seen_moved_head_ = false;
  std::uint64_t next_sequence_ = 0;
  Status status_;
};

}  // namespace cairn::storage
