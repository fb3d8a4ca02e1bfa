#pragma once
// The clients' keys and values, stored as records (record.h) in the state machine's table. Every
// key range here includes `from` and excludes `to`; an empty `to` means no upper bound.

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/range.h"
#include "api/transaction.h"
#include "core/kv/key_budget.h"
#include "core/kv/record.h"
#include "core/kv/table.h"
#include "core/kv/undo_log.h"

namespace cairn::kv {

/// A cache of key ranges that are known to have no entries. A scan steps over each tombstone, and a
/// transaction can't be split into parts. With the gaps cached, transactions step over a tombstone
/// only once. Nodes cache different gaps, which changes no result (R11).
class Gaps {
 public:
  /// Records that [from, to) has no entries. Requires: from < to.
  void Add(std::string from, std::string to);
  /// Records that `key` has an entry, and splits the gap that contains it.
  void Fill(std::string_view key) {
    if (!gaps_.empty()) {
      Split(key);
    }
  }

  /// A key range between gaps, which may have entries.
  struct Span {
    std::string from;
    std::string to;  ///< Exclusive; empty means no upper bound.
  };
  /// Returns the first span at or after `key`. The span ends where the next gap begins.
  [[nodiscard]] Span NextSpan(std::string_view key) const;

 private:
  void Split(std::string_view key);
  void Insert(std::string from, std::string to);

  std::map<std::string, std::string, std::less<>> gaps_;  // end -> start; gaps do not touch
};

using api::Entry;

/// Prefixes each of the store's keys in the table.
inline constexpr char kEntryPrefix = 'k';

/// An entry that points into a table's bytes.
struct EntryView {
  std::string_view key;
  std::string_view record;           ///< See record.h.
  const TableView* table = nullptr;  ///< Copy loads the value from it if the record is separate.

  [[nodiscard]] Entry Copy() const;
  [[nodiscard]] Entry WithoutValue() const;
  [[nodiscard]] RecordHead Head() const {
    std::string_view value;
    return DecodeRecord(record, &value);
  }
  [[nodiscard]] std::size_t bytes() const { return key.size() + RecordSize(record); }
};
/// Returns the entry that the change replaced, or an empty entry if the change created its key.
[[nodiscard]] Entry PreviousEntry(const UndoLog::Undo& change);
/// Visits the entries in [from, to) in order, until `visit` returns false. `visit` must not change
/// the table.
void ScanEntries(const TableView& table, std::string_view from, std::string_view to,
                 const std::function<bool(const EntryView& entry)>& visit);
/// Like ScanEntries, but may stop early and return the key to resume at (TableView::ScanSome).
[[nodiscard]] std::string ScanSomeEntries(const TableView& table, std::string_view from,
                                          std::string_view to,
                                          const std::function<bool(const EntryView& entry)>& visit,
                                          TableView::Some options);

/// Works like ScanEntries, but visits only `keys`, which must be in ascending order. Uses a single
/// scan as long as the keys are close together.
void ScanEntriesForKeys(const TableView& table, const std::vector<std::string>& keys,
                        const std::function<bool(const EntryView& entry)>& visit);

class Store {
 public:
  /// The table is not owned and must outlive this object.
  explicit Store(Table* table) : table_(table) {}

  /// The slot of a change's block, and the revision that the change creates.
  struct ChangeStamp {
    Slot slot = 0;
    Revision revision = 0;
  };

  void Put(std::string_view key, std::string_view value, std::uint64_t lease,
           const ChangeStamp& stamp);
  /// Deletes the key and returns its age, or nullopt if the key does not exist.
  std::optional<KeyAge> Delete(std::string_view key);
  /// Deletes the key without reading its entry.
  void Erase(std::string_view key);
  /// Deletes the entries of `keys` in order, until `admit` rejects one. Returns false if it paused
  /// because the budget is spent; `keys` is then the remaining span.
  bool DeleteSome(api::KeySpan* keys, KeyBudget* budget,
                  const std::function<bool(const EntryView& entry)>& admit);

  [[nodiscard]] std::optional<Entry> Get(std::string_view key) const;
  /// Works like Get, but omits the value.
  [[nodiscard]] std::optional<RecordHead> GetHead(std::string_view key) const;
  /// Returns GetHead of each key. Keys that are close together are read with a single scan.
  /// Requires: the keys are in ascending order.
  [[nodiscard]] std::vector<std::optional<RecordHead>> GetHeads(
      const std::vector<std::string>& keys, KeyBudget* budget) const;
  /// Returns the approximate size of the value without reading it, or 0 if the key does not exist.
  [[nodiscard]] std::size_t ApproximateSize(std::string_view key) const;
  /// Works like Get, but leaves `created` and `version` 0, because they may need a disk read.
  [[nodiscard]] std::optional<Entry> GetLatest(std::string_view key) const;
  [[nodiscard]] const Table& table() const { return *table_; }
  [[nodiscard]] const UndoLog& undo_log() const { return undo_log_; }
  [[nodiscard]] UndoLog& undo_log() { return undo_log_; }
  /// See ScanEntries.
  void Scan(std::string_view from, std::string_view to,
            const std::function<bool(const Entry& entry)>& visit) const {
    ScanEntries(*table_, from, to,
                [&visit](const EntryView& entry) { return visit(entry.Copy()); });
  }
  /// Works like Scan, but copies no entry and skips the known gaps.
  void ScanViews(const api::KeySpan& keys,
                 const std::function<bool(const EntryView& entry)>& visit) const;
  /// Works like ScanSomeEntries, but skips and extends the first few gaps of the range, so that
  /// repeated reads of a queue or a lock step over each tombstone about once.
  [[nodiscard]] std::string ScanSome(std::string_view from, std::string_view to,
                                     const std::function<bool(const EntryView& entry)>& visit,
                                     TableView::Some options) const;
  /// Fills in the current values of the entries at `indexes`, whose keys must exist and ascend.
  /// Returns how many leading entries fit into about `max_bytes`; later entries may lack values.
  [[nodiscard]] std::size_t FillValues(const std::vector<std::size_t>& indexes,
                                       std::size_t max_bytes, std::vector<Entry>* entries) const;
  /// Steps over about `max_tombstones` tombstones before the first entry of the range, and caches
  /// them as gaps for ScanViews. Returns false if more remain.
  [[nodiscard]] bool SkipTombstones(std::string_view from, std::string_view to,
                                    std::size_t max_tombstones) const;

 private:
  std::string_view TableKey(std::string_view key);
  /// Returns the key to resume at if it stopped after `max_scans` scans of the table.
  std::optional<std::string> ScanBetweenGaps(
      std::string_view from, std::string_view to,
      const std::function<bool(const EntryView& entry)>& visit,
      std::size_t max_scans = ~std::size_t{0}) const;

  Table* table_;
  mutable Gaps gaps_;
  UndoLog undo_log_;
  std::string key_;  // A buffer that TableKey reuses.
};

}  // namespace cairn::kv
