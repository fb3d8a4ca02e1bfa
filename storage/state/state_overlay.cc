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

constexpr std::size_t kFirstPlaces = 16;  // Per shard.
constexpr std::size_t kPieceBytes = std::size_t{256} << 10;
/// The queue keeps its buffer up to this size, which a block with a large value needs: the first
/// touch of new memory takes longer than all other work on it.
constexpr std::size_t kKeptNoteBytes = std::size_t{4} << 20;
/// The number of buckets prefetched at a time: slightly more than a CPU can load in parallel.
constexpr std::size_t kMostNoted = 64;
/// Bytes by which the head of a record usually grows when its key is written again.
constexpr std::size_t kHeadMayGrow = 6;
/// The most entries that one cursor sorts, which takes about a millisecond.
constexpr std::size_t kSortedAtATime = 4096;
/// The memory for tracking an entry that was replaced after a mark, excluding the entry itself.
constexpr std::size_t kBeforeBytes = 48;
/// The cost of replaying a change, in addition to its bytes.
constexpr std::size_t kChangeBytes = 128;

bool ComesBefore(const Overlay::Entry* a, const Overlay::Entry* b) { return a->key() < b->key(); }

struct ComesAfter {
  bool operator()(const Overlay::Entry* a, const Overlay::Entry* b) const {
    return ComesBefore(b, a);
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

Overlay::Overlay(bool sorts) : sorts_(sorts) {
  for (Shard& shard : shards_) {
    shard.places.resize(kFirstPlaces);
    shard.room = kFirstPlaces / 2;
  }
}

/// Returns the index of the key's bucket in its shard, or of the free bucket where it belongs.
std::size_t Overlay::PlaceOf(std::string_view key, std::size_t hash) const {
  const std::vector<Place>& places = shards_[ShardOf(hash)].places;
  const std::size_t mask = places.size() - 1;
  std::size_t at = hash & mask;
  while (places[at].entry != nullptr &&
         (places[at].hash != hash || places[at].entry->key() != key)) {
    at = (at + 1) & mask;
  }
  return at;
}

void Overlay::Grow(std::size_t index) {
  std::vector<Place>& places = shards_[index].places;
  std::vector<Place> old(places.size() * 2);
  old.swap(places);
  held_bytes_ += old.size() * sizeof(Place);
  const std::size_t mask = places.size() - 1;
  std::size_t entries = 0;
  for (const Place& place : old) {
    if (place.entry != nullptr) {
      std::size_t at = place.hash & mask;
      while (places[at].entry != nullptr) {
        at = (at + 1) & mask;
      }
      places[at] = place;
      ++entries;
    }
  }
  // All shards fill at the same rate, so they grow at different load factors, from 3/8 to 5/8.
  const std::size_t shards = shards_.size();
  shards_[index].room = places.size() * (3 * shards + 2 * index) / (8 * shards) - entries;
}

char* Overlay::Allocate(std::size_t bytes) {
  bytes = (bytes + alignof(Entry) - 1) / alignof(Entry) * alignof(Entry);
  held_bytes_ += bytes;
  if (bytes > free_bytes_) {
    const bool shared = bytes <= kPieceBytes / 8;
    const std::size_t size = shared ? kPieceBytes : bytes;
    pieces_.push_back(std::make_unique_for_overwrite<char[]>(size));
    if (!shared) {
      return pieces_.back().get();
    }
    free_ = pieces_.back().get();
    free_bytes_ = size;
  }
  free_bytes_ -= bytes;
  return std::exchange(free_, free_ + bytes);
}

Overlay::Entry* Overlay::NewEntry(std::string_view key, std::size_t room) {
  auto* const entry = new (Allocate(sizeof(Entry) + key.size() + room)) Entry();
  entry->key_bytes_ = static_cast<std::uint32_t>(key.size());
  entry->room_ = static_cast<std::uint32_t>(room);
  entry->marks_ = marks_;
  Copy(entry->Bytes(), key);
  return entry;
}

/// Returns the key's entry, with capacity for `value_bytes`. A new entry gets `spare` more bytes.
Overlay::Entry* Overlay::EntryFor(std::string_view key, std::size_t hash, std::size_t value_bytes,
                                  std::size_t spare) {
  Shard& shard = shards_[ShardOf(hash)];
  std::vector<Place>& places = shard.places;
  std::size_t at = PlaceOf(key, hash);
  if (places[at].entry == nullptr) {
    if (shard.room == 0) {
      Grow(ShardOf(hash));
      at = PlaceOf(key, hash);
    }
    ++count_;
    --shard.room;
    places[at] = {hash, NewEntry(key, value_bytes + spare)};
    unsorted_.push_back(places[at].entry);
  } else if (Entry* const old = places[at].entry; old->marks_ != marks_) {
    old->is_replaced_ = true;
    places[at].entry = NewEntry(key, value_bytes + spare);
    before_.emplace(places[at].entry, old);
    held_bytes_ += kBeforeBytes;
  } else if (old->room_ < value_bytes) {
    // The value has grown and may grow again, as a session does. The old bytes are freed only with
    // the overlay. A cached separate record grows only once, when its value is loaded.
    old->is_replaced_ = true;
    places[at].entry =
        NewEntry(key, value_bytes + std::min<std::size_t>(value_bytes / 2, old->room_));
    if (auto before = before_.extract(old)) {
      before.key() = places[at].entry;
      before_.insert(std::move(before));
    }
  }
  return places[at].entry;
}

void Overlay::Note(std::string_view key, std::string_view value, Change change) {
  noted_.push_back({HashOf(key), noted_bytes_.size(), key.size(), value.size(), change});
  noted_bytes_.append(key).append(value);
  if (noted_.size() == kMostNoted) {
    Settle();
  }
}

void Overlay::Make(const Noted& noted) {
  const std::string_view bytes = noted_bytes_;
  const std::string_view key = bytes.substr(noted.offset, noted.key_bytes);
  const std::string_view value = bytes.substr(noted.offset + key.size(), noted.value_bytes);
  const Entry* const older = noted.change == Change::kMerge ? Find(key, noted.hash) : nullptr;
  if (older == nullptr) {
    const bool may_grow = noted.change == Change::kMerge;
    Entry* const entry = Write(key, noted.hash, {}, value, may_grow ? kHeadMayGrow : 0);
    entry->erased_ = noted.change == Change::kErase;
    entry->merges_ = noted.change == Change::kMerge;
  } else {
    const kv::MergedRecord merged(older->value(), value);
    Entry* const entry = Write(key, noted.hash, merged.head(), merged.value(), kHeadMayGrow);
    entry->erased_ = false;
    entry->merges_ = merged.continues();
  }
  changed_bytes_ += key.size() + value.size() + kChangeBytes;
}

/// Stores `head` followed by `value` in the key's entry.
Overlay::Entry* Overlay::Write(std::string_view key, std::size_t hash, std::string_view head,
                               std::string_view value, std::size_t spare) {
  const std::size_t size = head.size() + value.size();
  Entry* const entry = EntryFor(key, hash, size, spare);
  entry->value_bytes_ = static_cast<std::uint32_t>(size);
  Copy(entry->Bytes() + key.size(), head);
  Copy(entry->Bytes() + key.size() + head.size(), value);
  return entry;
}

void Overlay::Settle() {
  for (const Noted& noted : noted_) {
    const std::vector<Place>& places = shards_[ShardOf(noted.hash)].places;
    __builtin_prefetch(&places[noted.hash & (places.size() - 1)]);
  }
  for (const Noted& noted : noted_) {
    const std::vector<Place>& places = shards_[ShardOf(noted.hash)].places;
    const std::size_t mask = places.size() - 1;
    std::size_t at = noted.hash & mask;
    while (places[at].entry != nullptr && places[at].hash != noted.hash) {
      at = (at + 1) & mask;
    }
    if (const Entry* const entry = places[at].entry) {
      const auto* const bytes = reinterpret_cast<const char*>(entry);
      __builtin_prefetch(bytes);
      __builtin_prefetch(bytes + 64);
      __builtin_prefetch(bytes + 128);
    }
  }
  for (const Noted& noted : noted_) {
    Make(noted);
  }
  noted_.clear();
  noted_bytes_.clear();
  if (noted_bytes_.capacity() > kKeptNoteBytes) {
    noted_bytes_.shrink_to_fit();
  }
  if (sorts_ && unsorted_.size() >= kSortedAtATime) {
    Order();
  }
}

const Overlay::Entry* Overlay::Find(std::string_view key, std::size_t hash) const {
  return shards_[ShardOf(hash)].places[PlaceOf(key, hash)].entry;
}

const Overlay::Entry* Overlay::Find(std::string_view key) const {
  CAIRN_CHECK(noted_.empty(), "an overlay is read when its changes are made");
  return Find(key, HashOf(key));
}

/// Returns the version of the entry at the mark, or null if the key had no entry then.
const Overlay::Entry* Overlay::AtMark(const Entry* entry, Mark mark) const {
  while (entry != nullptr && entry->marks_ > mark) {
    const auto before = before_.find(entry);
    entry = before == before_.end() ? nullptr : before->second;
  }
  return entry;
}

std::vector<const Overlay::Entry*> Overlay::InShard(std::size_t shard) const {
  CAIRN_CHECK(noted_.empty(), "an overlay is read when its changes are made");
  std::vector<const Entry*> entries;
  for (const Place& place : shards_.at(shard).places) {
    if (place.entry != nullptr) {
      entries.push_back(place.entry);
    }
  }
  return entries;
}

std::vector<const Overlay::Entry*> Overlay::Sorted() const {
  std::vector<const Entry*> sorted;
  sorted.reserve(count_);
  for (std::size_t shard = 0; shard < kShards; ++shard) {
    const std::vector<const Entry*> entries = InShard(shard);
    sorted.insert(sorted.end(), entries.begin(), entries.end());
  }
  std::sort(sorted.begin(), sorted.end(), ComesBefore);
  return sorted;
}

std::unique_ptr<Overlay> Overlay::CopyAt(Mark mark) const {
  auto copy = std::make_unique<Overlay>(/*sorts=*/true);
  for (const Entry* const present : Sorted()) {
    copy->NoteCopy(AtMark(present, mark));
  }
  copy->Settle();
  return copy;
}

void Overlay::CopyShardAt(std::size_t shard, Mark mark, Overlay* copy) const {
  for (const Place& place : shards_.at(shard).places) {
    copy->NoteCopy(AtMark(place.entry, mark));
  }
  copy->Settle();
}

void Overlay::NoteCopy(const Entry* entry) {
  if (entry != nullptr) {
    Note(entry->key(), entry->value().value_or(""),
         entry->erased_   ? Change::kErase
         : entry->merges_ ? Change::kMerge
                          : Change::kPut);
  }
}

/// Sorts a batch of the entries that are in no run yet.
void Overlay::Order() const {
  const std::size_t count = std::min(unsorted_.size(), kSortedAtATime);
  if (count == 0) {
    return;
  }
  Run run(unsorted_.end() - static_cast<std::ptrdiff_t>(count), unsorted_.end());
  unsorted_.resize(unsorted_.size() - count);
  std::sort(run.begin(), run.end(), ComesBefore);
  if (!runs_.empty() && runs_.back().size() + run.size() <= kSortedAtATime) {
    Run& last = runs_.back();
    const auto middle = static_cast<std::ptrdiff_t>(last.size());
    last.insert(last.end(), run.begin(), run.end());
    std::inplace_merge(last.begin(), last.begin() + middle, last.end(), ComesBefore);
  } else {
    runs_.push_back(std::move(run));
  }
}

Overlay::Cursor::Cursor(const Overlay* overlay, std::string_view from, std::string_view to,
                        Mark mark)
    : overlay_(overlay), mark_(mark) {
  if (overlay == nullptr) {
    return;
  }
  CAIRN_CHECK(overlay->noted_.empty(), "an overlay is read when its changes are made");
  overlay->was_walked_ = true;
  overlay->Order();
  const auto key = [](const Entry* entry) { return entry->key(); };
  for (const Run& run : overlay->runs_) {
    if (run.back()->key() < from || (!to.empty() && run.front()->key() >= to)) {
      continue;
    }
    const auto begin = std::ranges::lower_bound(run, from, {}, key);
    const auto end = to.empty() ? run.end() : std::ranges::lower_bound(run, to, {}, key);
    if (begin < end) {
      pieces_.emplace_back(begin, end);
    }
  }
  for (const Entry* entry : overlay->unsorted_) {
    if (entry->key() >= from && (to.empty() || entry->key() < to)) {
      loose_.push_back(entry);
    }
  }
  std::ranges::make_heap(loose_, ComesAfter{});
  std::ranges::make_heap(pieces_, ComesAfter{});
  Look();
}

const Overlay::Entry* Overlay::Cursor::First() const {
  if (pieces_.empty() || loose_.empty()) {
    return !loose_.empty() ? loose_.front() : !pieces_.empty() ? pieces_.front().front() : nullptr;
  }
  return std::min(loose_.front(), pieces_.front().front(), ComesBefore);
}

/// Moves to the first remaining entry that existed at the mark.
void Overlay::Cursor::Look() {
  for (at_ = nullptr; const Entry* const first = First(); Drop()) {
    at_ = overlay_->AtMark(first->is_replaced_ ? overlay_->Find(first->key()) : first, mark_);
    if (at_ != nullptr) {
      return;
    }
  }
}

void Overlay::Cursor::Drop() {
  if (!loose_.empty() && First() == loose_.front()) {
    std::ranges::pop_heap(loose_, ComesAfter{});
    loose_.pop_back();
    return;
  }
  std::ranges::pop_heap(pieces_, ComesAfter{});
  pieces_.back() = pieces_.back().subspan(1);
  if (pieces_.back().empty()) {
    pieces_.pop_back();
  } else {
    std::ranges::push_heap(pieces_, ComesAfter{});
  }
}

void Overlay::Cursor::Next() {
  Drop();
  Look();
}

}  // namespace cairn::storage
