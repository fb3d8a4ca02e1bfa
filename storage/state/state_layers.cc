#include "storage/state/state_layers.h"

#include <algorithm>
#include <memory>
#include <optional>

#include "core/kv/record.h"
#include "rocksdb/perf_context.h"
#include "storage/files/rocks.h"
#include "storage/state/separate_values.h"

namespace cairn::storage {
namespace {

/// Reading this many entries costs less than finding their tallies.
constexpr std::size_t kMinEntriesForTallies = 16;
/// After this many entries a scan counts as long, and enables readahead.
constexpr std::size_t kMinEntriesForReadahead = 256;
constexpr std::size_t kScanReadaheadBytes = std::size_t{64} << 10;

/// Returns the smaller of the cursors' keys, or nothing if both are at their end.
std::optional<std::string_view> MinCursorKey(const Overlay::Cursor& a, const Overlay::Cursor& b) {
  if (a.current() == nullptr || b.current() == nullptr) {
    const Overlay::Entry* const entry = a.current() != nullptr ? a.current() : b.current();
    return entry != nullptr ? std::optional(entry->key()) : std::nullopt;
  }
  return std::min(a.current()->key(), b.current()->key());
}

/// Iterates over a range in RocksDB. It caches the iterator's answers, because Debian's build of
/// RocksDB checks assertions in every call.
class StateDbCursor {
 public:
  StateDbCursor(rocksdb::DB* db, const rocksdb::Snapshot* snapshot, std::string_view from,
                std::string_view to, std::size_t max_tombstones)
      : db_(db), bound_(ToSlice(to)) {
    options_.max_skippable_internal_keys = max_tombstones;  // The limit applies to each step.
    options_.fill_cache = false;
    options_.snapshot = snapshot;
    options_.iterate_upper_bound = to.empty() ? nullptr : &bound_;
    Seek(std::max(from, kFirstVisibleRow));
  }

  /// Returns nothing at the end, after an error, and after too many tombstones.
  [[nodiscard]] const std::optional<std::string_view>& key() const { return key_; }
  [[nodiscard]] std::string_view value() const { return iterator_->value().ToStringView(); }
  [[nodiscard]] rocksdb::Status status() const {
    return stopped_at_ || !load_status_.ok() ? load_status_ : iterator_->status();
  }
  /// Visits the current entry. Returns false if `visit` does, or if the value can't be loaded.
  bool Visit(const kv::TableView::Visit& visit, bool skips_large_values) {
    const std::string_view row = value();
    if (skips_large_values || !IsSeparateRow(*key_, row)) {
      return visit(*key_, row);
    }
    load_status_ = ReadWholeRecord(db_, options_.snapshot, *key_, row, &record_);
    return load_status_.ok() && visit(*key_, record_);
  }
  /// Set if one step met too many tombstones. The cursor has passed all keys before this one.
  [[nodiscard]] const std::optional<std::string>& stopped_at() const { return stopped_at_; }
  /// Returns the number of tombstones skipped so far.
  [[nodiscard]] std::size_t tombstones() const {
    return counters_->internal_delete_skipped_count - initial_tombstones_;
  }

  void Next() {
    if (++entries_read_ == kMinEntriesForReadahead) {
      options_.readahead_size = kScanReadaheadBytes;
      Seek(iterator_->key().ToString() + '\0');
    } else {
      iterator_->Next();
      LoadKey();
    }
  }

  /// Skips the entries before `bound` whose tallies `take` accepts. Returns false if it skips none.
  bool Skip(const Tallies& tallies, std::string_view bound, const kv::TableView::Take& take) {
    if (entries_read_ < kMinEntriesForTallies) {
      return false;
    }
    if (!tally_cursor_) {
      tally_cursor_.emplace(tallies, *key_);
    }
    const std::optional<std::string_view> last = tally_cursor_->Offer(*key_, bound, take);
    if (last) {
      iterator_->Seek(std::string(*last) + '\0');
      LoadKey();
    }
    return last.has_value();
  }

 private:
  void Seek(std::string_view key) {
    iterator_.reset(db_->NewIterator(options_));
    iterator_->Seek(ToSlice(key));
    LoadKey();
  }
  void LoadKey() {
    key_ = iterator_->Valid() ? std::optional(iterator_->key().ToStringView()) : std::nullopt;
    std::string key;
    if (!key_ && iterator_->status().IsIncomplete() &&
        iterator_->GetProperty("rocksdb.iterator.internal-key", &key).ok()) {
      stopped_at_ = std::move(key);
    }
  }

  rocksdb::DB* db_;
  const rocksdb::Slice bound_;
  rocksdb::ReadOptions options_;
  std::unique_ptr<rocksdb::Iterator> iterator_;
  std::optional<std::string_view> key_;
  std::string record_;
  rocksdb::Status load_status_;
  std::optional<TallyCursor> tally_cursor_;
  std::size_t entries_read_ = 0;
  std::optional<std::string> stopped_at_;
  const rocksdb::PerfContext* counters_ = rocksdb::get_perf_context();
  std::uint64_t initial_tombstones_ = counters_->internal_delete_skipped_count;
};

}  // namespace

std::optional<std::string> CopyOptionalValue(std::optional<std::string_view> value) {
  return value ? std::optional<std::string>(*value) : std::nullopt;
}

std::optional<std::string> MergeLayers(std::optional<std::string_view> stored,
                                       const Overlay::Entry* frozen, const Overlay::Entry* active) {
  std::optional<std::string_view> below = stored;
  std::optional<kv::MergedRecord> middle;
  if (frozen != nullptr) {
    // A merge needs only the head of the older record, so no value is copied for it.
    below = frozen->is_merge() ? middle.emplace(stored, *frozen->value()).head() : frozen->value();
  }
  if (active == nullptr) {
    return middle ? middle->ToString() : CopyOptionalValue(below);
  }
  return active->is_merge() ? kv::MergedRecord(below, *active->value()).ToString()
                            : CopyOptionalValue(active->value());
}

rocksdb::Status ScanLayers(rocksdb::DB* db, const StateLayers& layers, std::string_view from,
                           std::string_view to, const kv::TableView::Visit& visit,
                           const kv::TableView::Some& how, std::string* resume_key) {
  StateDbCursor stored(db, layers.snapshot, from, to, how.most_erased);
  Overlay::Cursor active(layers.active, from, to, layers.mark, layers.sorted_active);
  Overlay::Cursor frozen(layers.frozen, from, to, Overlay::Cursor::kLatest, layers.sorted_frozen);
  std::size_t tombstones = 0;  // Tombstones skipped in the overlays.
  // RocksDB's tombstones count only once the scan reaches the entry after them. If it stopped at an
  // overlay's key among them, the next scan would skip them again for each such key.
  std::size_t db_tombstones = 0;
  const auto stops_at = [&](std::string_view key) {
    if (how.most_erased != 0 && tombstones + db_tombstones >= how.most_erased && key > from) {
      *resume_key = key;
    }
    return !resume_key->empty();
  };
  while (true) {
    const std::optional<std::string_view> key = MinCursorKey(active, frozen);
    // Fast path without copies: most entries are in no overlay.
    while (stored.key() && (!key || *stored.key() < *key)) {
      if (how.take && layers.tallies != nullptr &&
          stored.Skip(*layers.tallies, key.value_or(to), how.take)) {
        continue;
      }
      db_tombstones = stored.tombstones();
      if (stops_at(*stored.key()) || !stored.Visit(visit, how.skips_large_values)) {
        return stored.status();
      }
      stored.Next();
    }
    if (stored.stopped_at() && (!key || *key >= *stored.stopped_at())) {
      *resume_key = *stored.stopped_at();
      return rocksdb::Status::OK();
    }
    const bool in_db = stored.key() == key;
    db_tombstones = in_db ? stored.tombstones() : db_tombstones;
    if (!key || (!stored.key() && !stored.status().ok()) || stops_at(*key)) {
      return stored.status();
    }
    const Overlay::Entry* const top = active.IsAt(*key) ? active.current() : nullptr;
    const Overlay::Entry* const middle = frozen.IsAt(*key) ? frozen.current() : nullptr;
    const Overlay::Entry* const newest = top != nullptr ? top : middle;
    const std::optional<std::string> merged =
        newest->is_merge()
            ? MergeLayers(in_db ? std::optional(stored.value()) : std::nullopt, middle, top)
            : std::nullopt;
    const std::optional<std::string_view> value =
        merged ? std::optional<std::string_view>(*merged) : newest->value();
    if (value && !visit(*key, *value)) {
      return rocksdb::Status::OK();
    }
    tombstones += value ? 0 : 1;
    if (top != nullptr) {
      active.Next();
    }
    if (middle != nullptr) {
      frozen.Next();
    }
    if (in_db) {
      stored.Next();
    }
  }
}

}  // namespace cairn::storage
