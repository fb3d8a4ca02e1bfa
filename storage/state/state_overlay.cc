#include "storage/state/state_overlay.h"

#include <algorithm>
#include <cstring>
#include <functional>
#include <new>
#include <utility>

#include "base/common/check.h"
#include "core/kv/record.h"

namespace cairn::storage {
namespace {

constexpr std::size_t kInitialBuckets = 16;  // Per shard.
constexpr std::size_t kArenaChunkBytes = std::size_t{256} << 10;
/// The queue keeps its buffer up to this size, which a block with a large value needs: the first
/// touch of new memory takes longer than all other work on it.
constexpr std::size_t kMaxRetainedQueueBytes = std::size_t{4} << 20;
/// The number of buckets prefetched at a time: slightly more than a CPU can load in parallel.
constexpr std::size_t kMaxPendingChanges = 64;
/// Bytes by which the head of a record usually grows when its key is written again.
constexpr std::size_t kHeadSlackBytes = 6;
/// The most entries that one cursor sorts, which takes about a millisecond.
constexpr std::size_t kSortBatchSize = 4096;
/// The memory for tracking an entry that was replaced after a mark, excluding the entry itself.
constexpr std::size_t kOldVersionOverheadBytes = 48;
/// The cost of replaying a change, in addition to its bytes.
constexpr std::size_t kChangeOverheadBytes = 128;

bool OverlayEntryLess(const Overlay::Entry* a, const Overlay::Entry* b) {
  return a->key() < b->key();
}

struct OverlayEntryGreater {
  bool operator()(const Overlay::Entry* a, const Overlay::Entry* b) const {
    return OverlayEntryLess(b, a);
  }
  bool operator()(std::span<const Overlay::Entry* const> a,
                  std::span<const Overlay::Entry* const> b) const {
    return b.front()->key() < a.front()->key();
  }
};

std::size_t HashOf(std::string_view key) { return std::hash<std::string_view>()(key); }

void Copy(char* to, std::string_view bytes) {
  if (!bytes.empty()) {
    std::memcpy(to, bytes.data(), bytes.size());
  }
}

}  // namespace

Overlay::Overlay(bool sort_eagerly) : sort_eagerly_(sort_eagerly) {
  for (Shard& shard : shards_) {
    shard.buckets.resize(kInitialBuckets);
    shard.growth_left = kInitialBuckets / 2;
  }
}

/// Returns the index of the key's bucket in its shard, or of the free bucket where it belongs.
std::size_t Overlay::FindBucket(std::string_view key, std::size_t hash) const {
  const std::vector<Bucket>& buckets = shards_[ShardOf(hash)].buckets;
  const std::size_t mask = buckets.size() - 1;
  std::size_t pos = hash & mask;
  while (buckets[pos].entry != nullptr &&
         (buckets[pos].hash != hash || buckets[pos].entry->key() != key)) {
    pos = (pos + 1) & mask;
  }
  return pos;
}

void Overlay::Grow(std::size_t index) {
  std::vector<Bucket>& buckets = shards_[index].buckets;
  std::vector<Bucket> old(buckets.size() * 2);
  old.swap(buckets);
  memory_bytes_ += old.size() * sizeof(Bucket);
  const std::size_t mask = buckets.size() - 1;
  std::size_t entries = 0;
  for (const Bucket& bucket : old) {
    if (bucket.entry != nullptr) {
      std::size_t pos = bucket.hash & mask;
      while (buckets[pos].entry != nullptr) {
        pos = (pos + 1) & mask;
      }
      buckets[pos] = bucket;
      ++entries;
    }
  }
  // All shards fill at the same rate, so they grow at different load factors, from 3/8 to 5/8.
  const std::size_t shards = shards_.size();
  shards_[index].growth_left = buckets.size() * (3 * shards + 2 * index) / (8 * shards) - entries;
}

char* Overlay::Allocate(std::size_t bytes) {
  bytes = (bytes + alignof(Entry) - 1) / alignof(Entry) * alignof(Entry);
  memory_bytes_ += bytes;
  if (bytes > free_bytes_) {
    const bool shared = bytes <= kArenaChunkBytes / 8;
    const std::size_t size = shared ? kArenaChunkBytes : bytes;
    chunks_.push_back(std::make_unique_for_overwrite<char[]>(size));
    if (!shared) {
      return chunks_.back().get();
    }
    free_ = chunks_.back().get();
    free_bytes_ = size;
  }
  free_bytes_ -= bytes;
  return std::exchange(free_, free_ + bytes);
}

Overlay::Entry* Overlay::NewEntry(std::string_view key, std::size_t capacity) {
  auto* const entry = new (Allocate(sizeof(Entry) + key.size() + capacity)) Entry();
  entry->key_bytes_ = static_cast<std::uint32_t>(key.size());
  entry->capacity_ = static_cast<std::uint32_t>(capacity);
  entry->marks_ = marks_;
  Copy(entry->Bytes(), key);
  return entry;
}

/// Returns the key's entry, with capacity for `value_bytes`. A new entry gets `spare` more bytes.
Overlay::Entry* Overlay::FindOrCreate(std::string_view key, std::size_t hash,
                                      std::size_t value_bytes, std::size_t spare) {
  Shard& shard = shards_[ShardOf(hash)];
  std::vector<Bucket>& buckets = shard.buckets;
  std::size_t pos = FindBucket(key, hash);
  if (buckets[pos].entry == nullptr) {
    if (shard.growth_left == 0) {
      Grow(ShardOf(hash));
      pos = FindBucket(key, hash);
    }
    ++count_;
    --shard.growth_left;
    buckets[pos] = {hash, NewEntry(key, value_bytes + spare)};
    unsorted_.push_back(buckets[pos].entry);
  } else if (Entry* const old = buckets[pos].entry; old->marks_ != marks_) {
    old->is_replaced_ = true;
    buckets[pos].entry = NewEntry(key, value_bytes + spare);
    old_versions_.emplace(buckets[pos].entry, old);
    memory_bytes_ += kOldVersionOverheadBytes;
  } else if (old->capacity_ < value_bytes) {
    // The value has grown and may grow again, as a session does. The old bytes are freed only with
    // the overlay. A cached separate record grows only once, when its value is loaded.
    old->is_replaced_ = true;
    buckets[pos].entry =
        NewEntry(key, value_bytes + std::min<std::size_t>(value_bytes / 2, old->capacity_));
    if (auto version = old_versions_.extract(old)) {
      version.key() = buckets[pos].entry;
      old_versions_.insert(std::move(version));
    }
  }
  return buckets[pos].entry;
}

void Overlay::Enqueue(std::string_view key, std::string_view value, Change change) {
  pending_.push_back({HashOf(key), pending_bytes_.size(), key.size(), value.size(), change});
  pending_bytes_.append(key).append(value);
  if (pending_.size() == kMaxPendingChanges) {
    ApplyPending();
  }
}

void Overlay::Apply(const PendingChange& pending) {
  const std::string_view bytes = pending_bytes_;
  const std::string_view key = bytes.substr(pending.offset, pending.key_bytes);
  const std::string_view value = bytes.substr(pending.offset + key.size(), pending.value_bytes);
  const Entry* const older = pending.change == Change::kMerge ? Find(key, pending.hash) : nullptr;
  if (older == nullptr) {
    const bool may_grow = pending.change == Change::kMerge;
    Entry* const entry = Write(key, pending.hash, {}, value, may_grow ? kHeadSlackBytes : 0);
    entry->erased_ = pending.change == Change::kErase;
    entry->is_merge_ = pending.change == Change::kMerge;
  } else {
    const kv::MergedRecord merged(older->value(), value);
    Entry* const entry = Write(key, pending.hash, merged.head(), merged.value(), kHeadSlackBytes);
    entry->erased_ = false;
    entry->is_merge_ = merged.is_delta();
  }
  changed_bytes_ += key.size() + value.size() + kChangeOverheadBytes;
}

/// Stores `head` followed by `value` in the key's entry.
Overlay::Entry* Overlay::Write(std::string_view key, std::size_t hash, std::string_view head,
                               std::string_view value, std::size_t spare) {
  const std::size_t size = head.size() + value.size();
  Entry* const entry = FindOrCreate(key, hash, size, spare);
  entry->value_bytes_ = static_cast<std::uint32_t>(size);
  Copy(entry->Bytes() + key.size(), head);
  Copy(entry->Bytes() + key.size() + head.size(), value);
  return entry;
}

void Overlay::ApplyPending() {
  for (const PendingChange& pending : pending_) {
    const std::vector<Bucket>& buckets = shards_[ShardOf(pending.hash)].buckets;
    __builtin_prefetch(&buckets[pending.hash & (buckets.size() - 1)]);
  }
  for (const PendingChange& pending : pending_) {
    const std::vector<Bucket>& buckets = shards_[ShardOf(pending.hash)].buckets;
    const std::size_t mask = buckets.size() - 1;
    std::size_t pos = pending.hash & mask;
    while (buckets[pos].entry != nullptr && buckets[pos].hash != pending.hash) {
      pos = (pos + 1) & mask;
    }
    if (const Entry* const entry = buckets[pos].entry) {
      const auto* const bytes = reinterpret_cast<const char*>(entry);
      __builtin_prefetch(bytes);
      __builtin_prefetch(bytes + 64);
      __builtin_prefetch(bytes + 128);
    }
  }
  for (const PendingChange& pending : pending_) {
    Apply(pending);
  }
  pending_.clear();
  pending_bytes_.clear();
  if (pending_bytes_.capacity() > kMaxRetainedQueueBytes) {
    pending_bytes_.shrink_to_fit();
  }
  if (sort_eagerly_ && unsorted_.size() >= kSortBatchSize) {
    SortBatch();
  }
}

const Overlay::Entry* Overlay::Find(std::string_view key, std::size_t hash) const {
  return shards_[ShardOf(hash)].buckets[FindBucket(key, hash)].entry;
}

const Overlay::Entry* Overlay::Find(std::string_view key) const {
  CAIRN_CHECK(pending_.empty(), "an overlay is read when its changes are made");
  return Find(key, HashOf(key));
}

/// Returns the version of the entry at the mark, or null if the key had no entry then.
const Overlay::Entry* Overlay::AtMark(const Entry* entry, Mark mark) const {
  while (entry != nullptr && entry->marks_ > mark) {
    const auto version = old_versions_.find(entry);
    entry = version == old_versions_.end() ? nullptr : version->second;
  }
  return entry;
}

std::vector<const Overlay::Entry*> Overlay::ShardEntries(std::size_t shard) const {
  CAIRN_CHECK(pending_.empty(), "an overlay is read when its changes are made");
  std::vector<const Entry*> entries;
  for (const Bucket& bucket : shards_.at(shard).buckets) {
    if (bucket.entry != nullptr) {
      entries.push_back(bucket.entry);
    }
  }
  return entries;
}

std::vector<const Overlay::Entry*> Overlay::Sorted() const {
  std::vector<const Entry*> sorted;
  sorted.reserve(count_);
  for (std::size_t shard = 0; shard < kShards; ++shard) {
    const std::vector<const Entry*> entries = ShardEntries(shard);
    sorted.insert(sorted.end(), entries.begin(), entries.end());
  }
  std::sort(sorted.begin(), sorted.end(), OverlayEntryLess);
  return sorted;
}

void Overlay::CopyShardAt(std::size_t shard, Mark mark, Overlay* copy) const {
  for (const Bucket& bucket : shards_.at(shard).buckets) {
    copy->EnqueueCopy(AtMark(bucket.entry, mark));
  }
  copy->ApplyPending();
}

void Overlay::EnqueueCopy(const Entry* entry) {
  if (entry != nullptr) {
    Enqueue(entry->key(), entry->value().value_or(""),
            entry->erased_     ? Change::kErase
            : entry->is_merge_ ? Change::kMerge
                               : Change::kPut);
  }
}

/// Sorts a batch of the entries that are in no run yet.
void Overlay::SortBatch() const {
  const std::size_t count = std::min(unsorted_.size(), kSortBatchSize);
  if (count == 0) {
    return;
  }
  Run run(unsorted_.end() - static_cast<std::ptrdiff_t>(count), unsorted_.end());
  unsorted_.resize(unsorted_.size() - count);
  std::sort(run.begin(), run.end(), OverlayEntryLess);
  if (!runs_.empty() && runs_.back().size() + run.size() <= kSortBatchSize) {
    Run& last = runs_.back();
    const auto middle = static_cast<std::ptrdiff_t>(last.size());
    last.insert(last.end(), run.begin(), run.end());
    std::inplace_merge(last.begin(), last.begin() + middle, last.end(), OverlayEntryLess);
  } else {
    runs_.push_back(std::move(run));
  }
}

Overlay::Cursor::Cursor(const Overlay* overlay, std::string_view from, std::string_view to,
                        Mark mark, const std::vector<const Entry*>* sorted)
    : overlay_(overlay), mark_(mark) {
  if (overlay == nullptr) {
    return;
  }
  CAIRN_CHECK(overlay->pending_.empty(), "an overlay is read when its changes are made");
  if (sorted != nullptr) {
    AddSpan(*sorted, from, to);
    SeekVisible();
    return;
  }
  overlay->was_scanned_ = true;
  overlay->SortBatch();
  for (const Run& run : overlay->runs_) {
    AddSpan(run, from, to);
  }
  for (const Entry* entry : overlay->unsorted_) {
    if (entry->key() >= from && (to.empty() || entry->key() < to)) {
      unsorted_entries_.push_back(entry);
    }
  }
  std::ranges::make_heap(unsorted_entries_, OverlayEntryGreater{});
  std::ranges::make_heap(spans_, OverlayEntryGreater{});
  SeekVisible();
}

/// Adds the entries of a sorted run that are in the range.
void Overlay::Cursor::AddSpan(Span run, std::string_view from, std::string_view to) {
  if (run.empty() || run.back()->key() < from || (!to.empty() && run.front()->key() >= to)) {
    return;
  }
  const auto key = [](const Entry* entry) { return entry->key(); };
  const auto begin = std::ranges::lower_bound(run, from, {}, key);
  const auto end = to.empty() ? run.end() : std::ranges::lower_bound(run, to, {}, key);
  if (begin < end) {
    spans_.emplace_back(begin, end);
  }
}

const Overlay::Entry* Overlay::Cursor::Peek() const {
  if (spans_.empty() || unsorted_entries_.empty()) {
    return !unsorted_entries_.empty() ? unsorted_entries_.front()
           : !spans_.empty()          ? spans_.front().front()
                                      : nullptr;
  }
  return std::min(unsorted_entries_.front(), spans_.front().front(), OverlayEntryLess);
}

/// Moves to the first remaining entry that existed at the mark.
void Overlay::Cursor::SeekVisible() {
  for (current_ = nullptr; const Entry* const first = Peek(); Pop()) {
    current_ = overlay_->AtMark(first->is_replaced_ ? overlay_->Find(first->key()) : first, mark_);
    if (current_ != nullptr) {
      return;
    }
  }
}

void Overlay::Cursor::Pop() {
  if (!unsorted_entries_.empty() && Peek() == unsorted_entries_.front()) {
    std::ranges::pop_heap(unsorted_entries_, OverlayEntryGreater{});
    unsorted_entries_.pop_back();
    return;
  }
  std::ranges::pop_heap(spans_, OverlayEntryGreater{});
  spans_.back() = spans_.back().subspan(1);
  if (spans_.back().empty()) {
    spans_.pop_back();
  } else {
    std::ranges::push_heap(spans_, OverlayEntryGreater{});
  }
}

void Overlay::Cursor::Next() {
  Pop();
  SeekVisible();
}

}  // namespace cairn::storage
