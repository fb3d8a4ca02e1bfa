#pragma once
// Reads what is still readable of a ledger, even if RocksDB can't open it. Tables and logs are read
// one by one, as files; the manifest and the order of versions are ignored. So there may be many
// candidates for a block or a head. The hash identifies the right block, and the commit counter
// identifies the right head.

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/status.h"
#include "storage/files/refusals.h"
#include "storage/ledger/schema.h"

namespace cairn::storage {

/// What a table contains.
struct TableFacts {
  std::optional<HeadRecord> head;
  Slot first = 1;  ///< Of its blocks. There are none if first > last.
  Slot last = 0;
};
/// Empty if nothing in the table verifies. Other if it can't be read for a reason other than
/// damage.
Result<std::optional<TableFacts>> ReadTableFacts(const std::string& path, rocksdb::Env* env);

/// Compares all checksums of the tables in the database directory, also those of what was
/// overwritten since. A table that can't be opened is left out: a crash may have left it unfinished.
[[nodiscard]] Status VerifyTables(const std::string& ledger);

class LedgerFragments {
 public:
  /// Reads every table and log of the database directory; changes nothing. Other if something can't
  /// be read for a reason other than damage.
  static Result<LedgerFragments> Open(const std::string& ledger, rocksdb::Env* env);
  LedgerFragments(LedgerFragments&&) noexcept;
  LedgerFragments& operator=(LedgerFragments&&) = delete;
  ~LedgerFragments();

  /// Every head with a valid checksum, the one with the most commits first.
  [[nodiscard]] const std::vector<HeadRecord>& heads() const { return heads_; }
  /// Usage if a head with a valid checksum was left out because of its format or its cluster version. Older
  /// heads may be readable then, but the blocks of the newer program would look like damage.
  [[nodiscard]] Status CheckKnown() const;
  /// The end of the logs can't be read, though it was synced: the newest head may be lost.
  [[nodiscard]] bool lost_the_last() const { return lost_the_last_; }
  /// Exactly one record, which can't be read, stands behind the last readable one of the logs.
  [[nodiscard]] bool one_more_record() const { return one_more_record_; }
  /// There is a log, nothing was ever written to any, and damage hides the head of a table.
  [[nodiscard]] bool head_hidden_in_table() const { return head_hidden_ && logs_unused_; }
  /// The files found damaged so far, each with a sentence that gives the reason.
  [[nodiscard]] const std::map<std::string, std::string>& damaged() const { return damaged_; }

  /// The block of the slot with that hash, or, without a hash, any block of the slot that verifies
  /// by itself; null if there is none. It is fastest from the top of the chain down.
  [[nodiscard]] BlockPtr Find(Slot slot, const std::optional<Hash>& hash);
  /// Other if the system has refused a read so far: a block that was not found may still exist.
  [[nodiscard]] Status Refused() const;

 private:
  struct Table;

  LedgerFragments() = default;
  void AddTable(const std::string& path);
  Status AddLog(const std::string& path);
  void AddHead(std::string_view bytes);

  std::string path_;
  std::shared_ptr<Refusals> refusals_ = std::make_shared<Refusals>();
  std::unique_ptr<rocksdb::Env> env_;  // Declared before the tables, which use it.
  std::vector<HeadRecord> heads_;
  Status foreign_version_;
  bool lost_the_last_ = false;
  bool one_more_record_ = false;
  bool head_hidden_ = false;
  bool logs_unused_ = false;
  std::map<std::string, std::string> damaged_;
  std::vector<std::unique_ptr<Table>> tables_;
  std::map<Slot, std::vector<std::string>> logged_;  // Block records, in the order of the logs.
};

}  // namespace cairn::storage
