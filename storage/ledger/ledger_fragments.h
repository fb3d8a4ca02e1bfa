#pragma once
// Reads what is left of a ledger, even if RocksDB can't open it. Each table and log is read as a
// separate file, ignoring the manifest and the order of versions. So a block or the head (the
// record of promise and tip, schema.h) may have several candidates: the hash identifies the right
// block, and the commit counter the right head.

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/status.h"
#include "storage/files/io_errors.h"
#include "storage/ledger/schema.h"

namespace cairn::storage {

/// The head and the range of slots in one table file.
struct TableSummary {
  std::optional<HeadRecord> head;
  Slot first = 1;  ///< The table has no blocks if first > last.
  Slot last = 0;
};
/// Returns nullopt if the table is too damaged to open, and kOther after an I/O error.
Result<std::optional<TableSummary>> ReadTableSummary(const std::string& path, rocksdb::Env* env);

/// Verifies all checksums in the ledger's tables, even those of overwritten data. Skips tables that
/// can't be opened, since a crash may have left them unfinished. Returns kIntegrity for damage, and
/// kOther after an I/O error.
[[nodiscard]] Status VerifyTables(const std::string& ledger_dir);

class LedgerFragments {
 public:
  /// Reads every table and log in `ledger_dir`, read-only. Returns kOther after an I/O error.
  static Result<LedgerFragments> Open(const std::string& ledger_dir, rocksdb::Env* env);
  LedgerFragments(LedgerFragments&&) noexcept;
  LedgerFragments& operator=(LedgerFragments&&) = delete;
  ~LedgerFragments();

  /// Returns the valid heads, in descending order of commits.
  [[nodiscard]] const std::vector<HeadRecord>& heads() const { return heads_; }
  /// Returns kUsage if an intact head has an unsupported format or cluster version. Older heads may
  /// still be readable, but the blocks of the newer release would look like damage.
  [[nodiscard]] Status CheckVersionSupported() const;
  /// Returns true if synced data at the end of the logs is unreadable, so the head may be lost.
  [[nodiscard]] bool lost_last_record() const { return lost_last_record_; }
  /// Returns true if exactly one unreadable record follows the last readable record of the logs.
  [[nodiscard]] bool ends_with_one_bad_record() const { return ends_with_one_bad_record_; }
  /// Returns true if logs exist but are all empty, and damage may hide the head in a table.
  [[nodiscard]] bool head_hidden_in_table() const { return head_hidden_ && logs_unused_; }
  /// Returns the paths of the files found damaged so far, each with the reason.
  [[nodiscard]] const std::map<std::string, std::string>& damaged_files() const {
    return damaged_files_;
  }

  /// Returns the block at `slot` with this hash, or any valid block at `slot` if no hash is given.
  /// Returns null if there is none. Lookups are fastest in descending slot order.
  [[nodiscard]] BlockPtr Find(Slot slot, const std::optional<Hash>& hash);
  /// Returns kOther if any read had an I/O error. A block that Find missed may then still exist.
  [[nodiscard]] Status CheckNoIoError() const;

 private:
  struct Table;

  LedgerFragments() = default;
  void AddTable(const std::string& path);
  Status AddLog(const std::string& path);
  void AddHead(std::string_view bytes);

  std::string path_;
  std::shared_ptr<IoErrors> io_errors_ = std::make_shared<IoErrors>();
  std::unique_ptr<rocksdb::Env> env_;  // Declared before the tables, which use it.
  std::vector<HeadRecord> heads_;
  Status version_error_;
  bool lost_last_record_ = false;
  bool ends_with_one_bad_record_ = false;
  bool head_hidden_ = false;
  bool logs_unused_ = false;
  std::map<std::string, std::string> damaged_files_;
  std::vector<std::unique_ptr<Table>> tables_;
  std::map<Slot, std::vector<std::string>> logged_blocks_;  // Block records, in log order.
};

}  // namespace cairn::storage
