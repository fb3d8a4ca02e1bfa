#pragma once
// The store: the entries of the keys, in the table. Its records are described in record.h.

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/range.h"
#include "api/transaction.h"
#include "core/kv/gaps.h"
#include "core/kv/key_budget.h"
#include "core/kv/record.h"
#include "core/kv/table.h"
#include "core/kv/undo_log.h"

namespace cairn::kv {

using api::Entry;

/// In the table, this byte stands before each key of the store.
inline constexpr char kEntryPrefix = 'k';

/// An entry whose bytes lie in a table.
struct EntryView {
  std::string_view key;
  std::string_view record;           ///< core/kv/record.h
  const TableView* table = nullptr;  ///< Copy loads the value from it if the record is separate.

  [[nodiscard]] Entry Copy() const;
  [[nodiscard]] Entry WithoutValue() const;
  [[nodiscard]] RecordHead Head() const {
    std::string_view value;
    return DecodeRecord(record, &value);
  }
  [[nodiscard]] std::size_t bytes() const { return key.size() + RecordSize(record); }
};
/// The entry that the change has replaced. It has no key if the change has created its key.
[[nodiscard]] Entry EntryBefore(const UndoLog::Undo& change);
/// Every key of the store in that table with from <= key < to (an empty `to`: to the end) in order,
/// until visit returns false. `visit` must not change the table.
void ScanEntries(const TableView& table, std::string_view from, std::string_view to,
                 const std::function<bool(const EntryView& entry)>& visit);
/// As ScanEntries, but it may give up, and returns the key at which it did (TableView::ScanSome).
[[nodiscard]] std::string ScanSomeEntries(const TableView& table, std::string_view from,
                                          std::string_view to,
                                          const std::function<bool(const EntryView& entry)>& visit,
                                          TableView::Some how);

/// Like ScanEntries, but only for these keys. One scan reads them as long as they lie close together.
/// Requires: the keys ascend.
void ScanEntriesOfKeys(const TableView& table, const std::vector<std::string>& keys,
                       const std::function<bool(const EntryView& entry)>& visit);

class Store {
 public:
  /// The table is not owned and must outlive this object.
  explicit Store(Table* table) : table_(table) {}

  /// Where a change stands: the slot of its block, and the revision that it makes.
  struct At {
    Slot slot = 0;
    Revision revision = 0;
  };

  void Put(std::string_view key, std::string_view value, std::uint64_t lease, const At& at);
  /// Returns how old the key was; nothing if there is no such key.
  std::optional<Age> Delete(std::string_view key);
  /// Deletes a key without a look at its entry.
  void Erase(std::string_view key);
  /// Deletes the entries of the span in order, until `admit` refuses one. False if it has paused, because
  /// the budget is spent: then the span is what is left.
  bool DeleteSome(api::KeySpan* keys, KeyBudget* budget,
                  const std::function<bool(const EntryView& entry)>& admit);

  [[nodiscard]] std::optional<Entry> Get(std::string_view key) const;
  /// Like Get, without the value.
  [[nodiscard]] std::optional<RecordHead> GetHead(std::string_view key) const;
  /// GetHead of each key. Requires: they ascend. Keys that lie close together are read by one scan.
  [[nodiscard]] std::vector<std::optional<RecordHead>> GetHeads(
      const std::vector<std::string>& keys, KeyBudget* budget) const;
  /// About the bytes of the value; 0 if there is no such key. Cheaper than reading it.
  [[nodiscard]] std::size_t SizeOf(std::string_view key) const;
  /// Like Get, but `created` and `version` are 0: finding them may take a read from the disk.
  [[nodiscard]] std::optional<Entry> GetLatest(std::string_view key) const;
  [[nodiscard]] const Table& table() const { return *table_; }
  [[nodiscard]] const UndoLog& undo_log() const { return undo_log_; }
  [[nodiscard]] UndoLog& undo_log() { return undo_log_; }
  /// As ScanEntries.
  void Scan(std::string_view from, std::string_view to,
            const std::function<bool(const Entry& entry)>& visit) const {
    ScanEntries(*table_, from, to,
                [&visit](const EntryView& entry) { return visit(entry.Copy()); });
  }
  /// Like Scan, but it copies no entry, and skips the known gaps.
  void ScanViews(const api::KeySpan& keys,
                 const std::function<bool(const EntryView& entry)>& visit) const;
  /// Like ScanSomeEntries, but it skips and extends the first few gaps of the range. So repeated reads of a
  /// queue or a lock step over each deleted key about once.
  [[nodiscard]] std::string ScanSome(std::string_view from, std::string_view to,
                                     const std::function<bool(const EntryView& entry)>& visit,
                                     TableView::Some how) const;
  /// Gives the entries at these places their present values. Returns how many of all entries fit into about
  /// `most_bytes`; later ones may lack their values. Requires: the keys at the places ascend and exist.
  [[nodiscard]] std::size_t FillValues(const std::vector<std::size_t>& places,
                                       std::size_t most_bytes, std::vector<Entry>* entries) const;
  /// Steps over about `most` erased entries before the first entry of the span, and remembers them, so that
  /// ScanViews need not. False if there are more.
  [[nodiscard]] bool PassErased(std::string_view from, std::string_view to, std::size_t most) const;

 private:
  std::string_view TableKey(std::string_view key);
  /// Returns where the rest begins if it has stopped after `most_scans` scans of the table.
  std::optional<std::string> ScanBetweenGaps(
      std::string_view from, std::string_view to,
      const std::function<bool(const EntryView& entry)>& visit,
      std::size_t most_scans = ~std::size_t{0}) const;

  Table* table_;
  mutable Gaps gaps_;
  UndoLog undo_log_;
  std::string key_;  // Kept only to reuse its memory.
};

}  // namespace cairn::kv
