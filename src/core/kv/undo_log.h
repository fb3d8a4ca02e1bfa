#pragma once
// An in-memory log of the records that recent changes replaced. It lets a node read an event's
// previous value, or the store at a recent revision, without the version index (version_index.h).
//
// The log is a cache: it never affects the state or an outcome. The index gives the same answers.

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/common/types.h"
#include "core/kv/table.h"

namespace cairn::kv {

class UndoLog {
 public:
  struct Undo {
    Revision revision = 0;
    bool is_put = false;
    std::string key;                    ///< The row key, with kEntryPrefix.
    std::optional<std::string> record;  ///< The record before the change; nullopt for a new key.

    /// Requires: is_put.
    [[nodiscard]] KeyAge AgeAfterPut() const;
    [[nodiscard]] std::size_t bytes() const {
      return sizeof(Undo) + key.size() + (record ? record->size() : 0);
    }
  };
  /// Maps each key that changed after some revision to its first change after that revision.
  using UndoMap = std::map<std::string_view, std::shared_ptr<const Undo>>;

  /// Sets the capacity in bytes. With 0, the default, the log is off and costs nothing. One call
  /// frees only a few hundred entries, so repeat the call after lowering the limit.
  void SetLimit(std::size_t bytes);
  /// Sets the revision of the changes that follow.
  void BeginRevision(Revision revision);
  /// Logs the key's current record. Call it before the key is put or erased.
  void Record(const Table& table, std::string_view key, bool is_put);
  /// Works like Record for a key that will be erased. Call it during the scan that found `record`.
  void RecordScanned(const Table& table, std::string_view key, std::string_view record);

  /// Returns the put or the delete of the key at `revision`. Returns null if the log has none or
  /// several, or if the revision has too many changes to search.
  [[nodiscard]] const Undo* Find(Revision revision, std::string_view key, bool is_put) const;
  /// Returns the changes after `revision`, of `key` if given and otherwise of all keys. Returns
  /// nullopt if the log does not reach back that far.
  [[nodiscard]] std::optional<UndoMap> ChangedSince(Revision revision,
                                                    std::optional<std::string_view> key = {}) const;

 private:
  /// Returns whether to log the next change. If not, the log restarts after the current revision.
  [[nodiscard]] bool Admit(bool needs_read);
  void Add(Undo undo);
  void DropOldest();

  std::size_t limit_ = 0;
  std::size_t bytes_ = 0;
  std::deque<std::shared_ptr<const Undo>> log_;
  Revision revision_ = 0;  // of the changes in progress
  std::size_t reads_ = 0;  // table reads for revision_
  Revision floor_ = 0;     // the log has all changes after this revision
};

/// A view of the store's entries at an earlier revision. All other rows are the current ones.
class RewoundTable final : public TableView {
 public:
  /// `present` is not owned. `changed` must be the result of ChangedSince for the same state.
  RewoundTable(const TableView* present, UndoLog::UndoMap changed)
      : present_(present), changed_(std::move(changed)) {}

  void Scan(std::string_view from, std::string_view to, const Visit& visit) const override {
    (void)ScanSome(from, to, visit, {});
  }
  [[nodiscard]] std::string ScanSome(std::string_view from, std::string_view to, const Visit& visit,
                                     const Some& options) const override;
  [[nodiscard]] std::string LoadRecord(std::string_view key,
                                       std::string_view record) const override {
    return present_->LoadRecord(key, record);
  }

 private:
  const TableView* present_;
  UndoLog::UndoMap changed_;
};

}  // namespace cairn::kv
