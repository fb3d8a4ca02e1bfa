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
constexpr std::size_t kFewEntries = 16;
/// After this many entries a scan counts as long, and enables readahead.
constexpr std::size_t kManyEntries = 256;
constexpr std::size_t kScanAheadBytes = std::size_t{64} << 10;

/// Returns the smaller of the cursors' keys, or nothing if both are at their end.
std::optional<std::string_view> Least(const Overlay::Cursor& a, const Overlay::Cursor& b) {
  if (a.at() == nullptr || b.at() == nullptr) {
    const Overlay::Entry* const one = a.at() != nullptr ? a.at() : b.at();
    return one != nullptr ? std::optional(one->key()) : std::nullopt;
  }
  return std::min(a.at()->key(), b.at()->key());
}

/// Iterates over a range in RocksDB. It caches the iterator's answers, because Debian's build of
/// RocksDB checks assertions in every call.
class WrittenCursor {
 public:
  WrittenCursor(rocksdb::DB* db, const rocksdb::Snapshot* snapshot, std::string_view from,
                std::string_view to, std::size_t most_erased)
      : db_(db), bound_(ToSlice(to)) {
    options_.max_skippable_internal_keys = most_erased;  // The limit applies to each step.
    options_.fill_cache = false;
    options_.snapshot = snapshot;
    options_.iterate_upper_bound = to.empty() ? nullptr : &bound_;
    Seek(std::max(from, kFirstVisibleRow));
  }

  /// Returns nothing at the end, after an error, and after too many tombstones.
  [[nodiscard]] const std::optional<std::string_view>& key() const { return key_; }
  [[nodiscard]] std::string_view value() const { return at_->value().ToStringView(); }
  [[nodiscard]] rocksdb::Status status() const {
    return gave_up_at_ || !loaded_.ok() ? loaded_ : at_->status();
  }
  /// Visits the current entry. Returns false if `visit` does, or if the value can't be loaded.
  bool Visit(const kv::TableView::Visit& visit, bool skips_large_values) {
    const std::string_view row = value();
    if (skips_large_values || !IsSeparateRow(*key_, row)) {
      return visit(*key_, row);
    }
    loaded_ = ReadWholeRecord(db_, options_.snapshot, *key_, row, &record_);
    return loaded_.ok() && visit(*key_, record_);
  }
  /// Set if one step met too many tombstones. The cursor has passed all keys before this one.
  [[nodiscard]] const std::optional<std::string>& gave_up_at() const { return gave_up_at_; }
  /// Returns the number of tombstones skipped so far.
  [[nodiscard]] std::size_t erased() const {
    return counters_->internal_delete_skipped_count - erased_before_;
  }

  void Next() {
    if (++passed_ == kManyEntries) {
      options_.readahead_size = kScanAheadBytes;
      Seek(at_->key().ToString() + '\0');
    } else {
      at_->Next();
      Look();
    }
  }

  /// Skips the entries before `bound` whose tallies `take` accepts. Returns false if it skips none.
  bool Skip(const Tallies& tallies, std::string_view bound, const kv::TableView::Take& take) {
    if (passed_ < kFewEntries) {
      return false;
    }
    if (!stretches_) {
      stretches_.emplace(tallies, *key_);
    }
    const std::optional<std::string_view> last = stretches_->Offer(*key_, bound, take);
    if (last) {
      at_->Seek(std::string(*last) + '\0');
      Look();
    }
    return last.has_value();
  }

 private:
  void Seek(std::string_view key) {
    at_.reset(db_->NewIterator(options_));
    at_->Seek(ToSlice(key));
    Look();
  }
  void Look() {
    key_ = at_->Valid() ? std::optional(at_->key().ToStringView()) : std::nullopt;
    std::string key;
    if (!key_ && at_->status().IsIncomplete() &&
        at_->GetProperty("rocksdb.iterator.internal-key", &key).ok()) {
      gave_up_at_ = std::move(key);
    }
  }

  rocksdb::DB* db_;
  const rocksdb::Slice bound_;
  rocksdb::ReadOptions options_;
  std::unique_ptr<rocksdb::Iterator> at_;
  std::optional<std::string_view> key_;
  std::string record_;
  rocksdb::Status loaded_;
  std::optional<TallyCursor> stretches_;
  std::size_t passed_ = 0;
  std::optional<std::string> gave_up_at_;
  const rocksdb::PerfContext* counters_ = rocksdb::get_perf_context();
  std::uint64_t erased_before_ = counters_->internal_delete_skipped_count;
};

}  // namespace

std::optional<std::string> TextOf(std::optional<std::string_view> value) {
  return value ? std::optional<std::string>(*value) : std::nullopt;
}

std::optional<std::string> Merged(std::optional<std::string_view> written,
                                  const Overlay::Entry* frozen, const Overlay::Entry* active) {
  std::optional<std::string_view> below = written;
  std::optional<kv::MergedRecord> middle;
  if (frozen != nullptr) {
    // A merge needs only the head of the older record, so no value is copied for it.
    below = frozen->merges() ? middle.emplace(written, *frozen->value()).head() : frozen->value();
  }
  if (active == nullptr) {
    return middle ? middle->Text() : TextOf(below);
  }
  return active->merges() ? kv::MergedRecord(below, *active->value()).Text()
                          : TextOf(active->value());
}

rocksdb::Status ScanLayers(rocksdb::DB* db, const StateLayers& layers, std::string_view from,
                           std::string_view to, const kv::TableView::Visit& visit,
                           const kv::TableView::Some& how, std::string* rest) {
  WrittenCursor written(db, layers.written, from, to, how.most_erased);
  Overlay::Cursor active(layers.active, from, to, layers.mark);
  Overlay::Cursor frozen(layers.frozen, from, to);
  std::size_t erased = 0;  // Tombstones skipped in the overlays.
  // RocksDB's tombstones count only once the scan reaches the entry after them. If it stopped at an
  // overlay's key among them, the next scan would skip them again for each such key.
  std::size_t behind = 0;
  const auto gives_up_at = [&](std::string_view key) {
    if (how.most_erased != 0 && erased + behind >= how.most_erased && key > from) {
      *rest = key;
    }
    return !rest->empty();
  };
  while (true) {
    const std::optional<std::string_view> key = Least(active, frozen);
    // Fast path without copies: most entries are in no overlay.
    while (written.key() && (!key || *written.key() < *key)) {
      if (how.take && layers.tallies != nullptr &&
          written.Skip(*layers.tallies, key.value_or(to), how.take)) {
        continue;
      }
      behind = written.erased();
      if (gives_up_at(*written.key()) || !written.Visit(visit, how.skips_large_values)) {
        return written.status();
      }
      written.Next();
    }
    if (written.gave_up_at() && (!key || *key >= *written.gave_up_at())) {
      *rest = *written.gave_up_at();
      return rocksdb::Status::OK();
    }
    const bool in_written = written.key() == key;
    behind = in_written ? written.erased() : behind;
    if (!key || (!written.key() && !written.status().ok()) || gives_up_at(*key)) {
      return written.status();
    }
    const Overlay::Entry* const top = active.IsAt(*key) ? active.at() : nullptr;
    const Overlay::Entry* const middle = frozen.IsAt(*key) ? frozen.at() : nullptr;
    const Overlay::Entry* const newest = top != nullptr ? top : middle;
    const std::optional<std::string> merged =
        newest->merges()
            ? Merged(in_written ? std::optional(written.value()) : std::nullopt, middle, top)
            : std::nullopt;
    const std::optional<std::string_view> value =
        merged ? std::optional<std::string_view>(*merged) : newest->value();
    if (value && !visit(*key, *value)) {
      return rocksdb::Status::OK();
    }
    erased += value ? 0 : 1;
    if (top != nullptr) {
      active.Next();
    }
    if (middle != nullptr) {
      frozen.Next();
    }
    if (in_written) {
      written.Next();
    }
  }
}

}  // namespace cairn::storage
