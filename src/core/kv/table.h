#pragma once
// The ordered table that holds the state machine's data. Behind this interface is a map in memory
// (the simulator, a replay) or storage/state (the node).

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/common/block.h"
#include "base/common/types.h"
#include "core/kv/record.h"

namespace cairn::kv {

/// The sum of some entries of the store that follow each other.
struct Tally {
  std::uint64_t entries = 0;
  std::uint64_t bytes = 0;  ///< EntryView::bytes (store.h).
};

/// A table at one moment. Keys and values are any bytes; order is byte order. A read can't fail: an
/// implementation on disk stops the process if it can't read (a state that can't be read must not be
/// served).
class TableView {
 public:
  using Visit = std::function<bool(std::string_view key, std::string_view value)>;
  using Take = std::function<bool(const Tally& tally)>;

  virtual ~TableView() = default;

  /// Calls `visit` for every entry with from <= key < to, in order, until it returns false.
  /// An empty `to` means: to the end. `visit` must not change the table.
  virtual void Scan(std::string_view from, std::string_view to, const Visit& visit) const = 0;

  struct Some {
    /// If not null, it may be offered a tally of the next entries. If it returns true, they are not visited.
    Take take = nullptr;
    std::size_t most_erased = 0;      ///< 0: no limit.
    bool skips_large_values = false;  ///< `visit` may get separate records (record.h).
  };
  /// Like Scan, but it may give up when it has stepped over so many erased entries. Then it
  /// returns where the rest begins, which is after `from` and may be no entry's key; otherwise nothing.
  /// Nodes differ in what they step over: it may limit a read, never a change (R11).
  [[nodiscard]] virtual std::string ScanSome(std::string_view from, std::string_view to,
                                             const Visit& visit, const Some& /*how*/) const {
    Scan(from, to, visit);
    return {};
  }
  /// Returns the whole form of a separate record. Requires: the key still has this record.
  [[nodiscard]] virtual std::string LoadRecord(std::string_view /*key*/,
                                               std::string_view record) const {
    return std::string(record);
  }
};

class Table : public TableView {
 public:
  [[nodiscard]] virtual std::optional<std::string> Get(std::string_view key) const = 0;
  /// Like Get, but it may return a separate record (record.h).
  [[nodiscard]] virtual std::optional<std::string> GetHead(std::string_view key) const {
    return Get(key);
  }
  /// Like Get, but a merged record may still continue an older one (record.h): cheaper.
  [[nodiscard]] virtual std::optional<std::string> GetLatest(std::string_view key) const = 0;
  /// The size of what GetLatest returns.
  [[nodiscard]] virtual std::size_t SizeOf(std::string_view key) const {
    return GetLatest(key).value_or("").size();
  }
  /// Puts a record on top of what the key has (MergedRecord).
  virtual void Merge(std::string_view key, const RecordHead& head, std::string_view value) = 0;
  virtual void Put(std::string_view key, std::string_view value) = 0;
  virtual void Erase(std::string_view key) = 0;
  /// The changes of a block follow.
  virtual void BeginBlock() {}
  /// A block's changes are complete. After a crash the table is as it was at one such point.
  virtual void EndBlock() = 0;
  /// Whether the next EndBlock may wait for the disk. Only EndBlock can make this true.
  [[nodiscard]] virtual bool MayWait() const { return false; }
  /// The bytes that Get and GetLatest have read from files so far. A small record may continue a large one.
  /// The figure differs between nodes: it may limit a read, never a change (R11).
  [[nodiscard]] virtual std::uint64_t loaded_bytes() const { return 0; }
};

/// The table in memory.
class MemoryTable : public Table {
 public:
  [[nodiscard]] std::optional<std::string> Get(std::string_view key) const override;
  [[nodiscard]] std::optional<std::string> GetLatest(std::string_view key) const override {
    return Get(key);
  }
  void Merge(std::string_view key, const RecordHead& head, std::string_view value) override;
  void Put(std::string_view key, std::string_view value) override;
  void Erase(std::string_view key) override;
  void Scan(std::string_view from, std::string_view to,
            const std::function<bool(std::string_view, std::string_view)>& visit) const override;
  void EndBlock() override {}

  friend bool operator==(const MemoryTable& a, const MemoryTable& b) {
    return a.entries_ == b.entries_;
  }

 private:
  std::map<std::string, std::string, std::less<>> entries_;
};

}  // namespace cairn::kv
