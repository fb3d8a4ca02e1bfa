#pragma once
// The records that the latest changes have replaced, in memory. With them a node reads the previous value of
// an event, or the store as it was a moment ago, without the index of versions (version_index.h).
//
// The log is a cache. It never affects the state or an outcome, and the index gives the same answers.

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
    std::string key;                    ///< In the table.
    std::optional<std::string> record;  ///< What the key had before the change (record.h).

    /// Requires: is_put.
    [[nodiscard]] Age AgeAfterPut() const;
    [[nodiscard]] std::size_t bytes() const {
      return sizeof(Undo) + key.size() + (record ? record->size() : 0);
    }
  };
  /// For each key that has changed since some revision, its first change after that revision.
  using Changed = std::map<std::string_view, std::shared_ptr<const Undo>>;

  /// Sets the most bytes that the log holds. With 0, which is the default, it is off and costs nothing.
  /// One call frees only a few hundred entries, so repeat it after lowering the limit.
  void SetLimit(std::size_t bytes);
  /// The changes that follow make this revision.
  void BeginRevision(Revision revision);
  /// Call it before the key is put or erased.
  void Note(const Table& table, std::string_view key, bool is_put);
  /// Like Note for a key that will be erased, during the scan that has found its record.
  void NoteScanned(const Table& table, std::string_view key, std::string_view record);

  /// Returns the put or the delete of the key at that revision. Null if the log lacks it or has two,
  /// and if the revision is large.
  [[nodiscard]] const Undo* Find(Revision revision, std::string_view key, bool is_put) const;
  /// Returns what has changed after the revision, of one key or else of all. Nothing if the log does not
  /// reach back that far.
  [[nodiscard]] std::optional<Changed> ChangedSince(Revision revision,
                                                    std::optional<std::string_view> key = {}) const;

 private:
  /// Returns whether the next change is logged. If not, the log begins after its revision.
  [[nodiscard]] bool Admit(bool needs_read);
  void Add(Undo undo);
  void DropOldest();

  std::size_t limit_ = 0;
  std::size_t bytes_ = 0;
  std::deque<std::shared_ptr<const Undo>> log_;
  Revision revision_ = 0;  // of the changes that are being made
  std::size_t reads_ = 0;  // of the table, for that revision
  Revision floor_ = 0;     // the log has all changes after this revision
};

/// The entries of the store as they were at an earlier revision. Other rows are those of the present.
class RewoundTable final : public TableView {
 public:
  /// `present` is not owned. `changed` must describe it.
  RewoundTable(const TableView* present, UndoLog::Changed changed)
      : present_(present), changed_(std::move(changed)) {}

  void Scan(std::string_view from, std::string_view to, const Visit& visit) const override {
    (void)ScanSome(from, to, visit, {});
  }
  [[nodiscard]] std::string ScanSome(std::string_view from, std::string_view to, const Visit& visit,
                                     const Some& how) const override;
  [[nodiscard]] std::string LoadRecord(std::string_view key,
                                       std::string_view record) const override {
    return present_->LoadRecord(key, record);
  }

 private:
  const TableView* present_;
  UndoLog::Changed changed_;
};

}  // namespace cairn::kv
