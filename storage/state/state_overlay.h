#pragma once
// An overlay is the state's write buffer: it holds the changes that are not yet in RocksDB. It is a
// hash table, because the state machine mostly puts and rarely scans. Entries are sorted lazily, a
// few thousand per cursor, so each cursor leaves less work for the next. The successor of a scanned
// overlay sorts its entries as they arrive.
//
// An entry's key and value are stored together in an arena. So a put touches only a bucket and an
// entry, allocates nothing, and the memory use is known exactly. Both accesses usually miss the CPU
// cache, which would be half the cost of applying a block. So changes are queued, and applied in
// batches after their buckets and entries are prefetched.
//
// A large delete puts millions of entries into one overlay, so the hash table is split into shards
// that grow one at a time.
//
// A mark is a snapshot that costs nothing to take: a cursor can read the overlay as it was at a
// mark, because the first change of a key after the mark preserves the old entry.

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace cairn::storage {

class Overlay {
 public:
  /// The number of marks that were set before a change.
  using Mark = std::uint32_t;
  static constexpr int kShardBits = 6;
  static constexpr std::size_t kShards = std::size_t{1} << kShardBits;

  /// A key with its value or a tombstone.
  class Entry {
   public:
    [[nodiscard]] std::string_view key() const { return {Bytes(), key_bytes_}; }
    /// Returns true if the value must be merged with the key's older record (core/kv/record.h).
    [[nodiscard]] bool is_merge() const { return is_merge_; }
    /// Returns nothing if the key is erased.
    [[nodiscard]] std::optional<std::string_view> value() const {
      return erased_ ? std::nullopt
                     : std::optional<std::string_view>(std::in_place, Bytes() + key_bytes_,
                                                       value_bytes_);
    }

   private:
    friend class Overlay;
    // The bytes follow the entry directly, the key first.
    [[nodiscard]] const char* Bytes() const { return reinterpret_cast<const char*>(this + 1); }
    [[nodiscard]] char* Bytes() { return reinterpret_cast<char*>(this + 1); }

    std::uint32_t key_bytes_ = 0;
    std::uint32_t value_bytes_ = 0;
    std::uint32_t capacity_ = 0;  // Bytes allocated for the value.
    Mark marks_ = 0;              // The number of marks at the entry's last change.
    bool erased_ = false;
    bool is_merge_ = false;
    bool is_replaced_ = false;  // A newer entry has the key.
  };

  /// Set `sort_eagerly` if the overlay will probably be scanned.
  explicit Overlay(bool sort_eagerly = false);

  void Put(std::string_view key, std::string_view value) { Enqueue(key, value, Change::kPut); }
  void Merge(std::string_view key, std::string_view record) {
    Enqueue(key, record, Change::kMerge);
  }
  void Erase(std::string_view key) { Enqueue(key, {}, Change::kErase); }
  /// Applies the changes that Put, Merge and Erase have queued. All functions below require that.
  void ApplyPending();

  /// Sets a mark after all applied changes, and returns it.
  Mark SetMark() { return marks_++; }

  /// Returns the key's entry, or null. The pointer is valid until the next change.
  [[nodiscard]] const Entry* Find(std::string_view key) const;
  /// Returns all entries, sorted by key. It may run concurrently with a cursor on another thread, as
  /// long as the overlay does not change.
  [[nodiscard]] std::vector<const Entry*> Sorted() const;
  /// Returns the entries of one shard, unordered. A key is in the same shard of every overlay.
  [[nodiscard]] std::vector<const Entry*> ShardEntries(std::size_t shard) const;
  /// Adds one shard's entries, as they were at the mark, to `copy`. Does not require ApplyPending.
  void CopyShardAt(std::size_t shard, Mark mark, Overlay* copy) const;

  /// Returns true if a cursor has been opened on this overlay.
  [[nodiscard]] bool was_scanned() const { return was_scanned_; }
  [[nodiscard]] bool empty() const { return count_ == 0; }
  [[nodiscard]] std::size_t size() const { return count_; }
  [[nodiscard]] std::size_t memory_bytes() const { return memory_bytes_; }
  /// Returns the average memory of an entry, or 0 if there is none.
  [[nodiscard]] std::size_t BytesPerEntry() const { return empty() ? 0 : memory_bytes_ / count_; }
  /// Returns the bytes of all changes, including repeated changes of a key: the cost of a replay.
  [[nodiscard]] std::size_t changed_bytes() const { return changed_bytes_; }

  /// Iterates in order over the entries with from <= key < to, as they were at the mark. An empty
  /// `to` means no bound. The overlay must not change meanwhile. A null overlay counts as empty.
  class Cursor {
   public:
    static constexpr Mark kLatest = ~Mark{0};
    /// If `sorted` is the result of Sorted, the cursor sorts nothing, so any thread may use it.
    Cursor(const Overlay* overlay, std::string_view from, std::string_view to, Mark mark = kLatest,
           const std::vector<const Entry*>* sorted = nullptr);

    /// Returns null at the end.
    [[nodiscard]] const Entry* current() const { return current_; }
    [[nodiscard]] bool IsAt(std::string_view key) const {
      return current() != nullptr && current()->key() == key;
    }
    void Next();

   private:
    using Span = std::span<const Entry* const>;
    void AddSpan(Span run, std::string_view from, std::string_view to);
    [[nodiscard]] const Entry* Peek() const;
    void SeekVisible();
    void Pop();

    const Overlay* overlay_;
    Mark mark_;
    // Two min-heaps, ordered by key.
    std::vector<const Entry*> unsorted_entries_;
    std::vector<Span> spans_;  // No span is empty.
    const Entry* current_ = nullptr;
  };

 private:
  enum class Change : std::uint8_t { kPut, kMerge, kErase };
  /// Sorted entries. A run may point to a replaced entry, whose key is still valid.
  using Run = std::vector<const Entry*>;

  struct Bucket {
    std::size_t hash = 0;
    Entry* entry = nullptr;
  };

  struct Shard {
    std::vector<Bucket> buckets;  // Open addressing; the size is a power of two.
    std::size_t growth_left = 0;  // The insertions left before the shard grows.
  };

  struct PendingChange {
    std::size_t hash = 0;
    std::size_t offset = 0;  // Into pending_bytes_: the key, then the value.
    std::size_t key_bytes = 0;
    std::size_t value_bytes = 0;
    Change change = Change::kPut;
  };

  void Enqueue(std::string_view key, std::string_view value, Change change);
  /// Queues a copy of another overlay's entry, unless it is null.
  void EnqueueCopy(const Entry* entry);
  void Apply(const PendingChange& pending);
  [[nodiscard]] static std::size_t ShardOf(std::size_t hash) {
    return hash >> (8 * sizeof(hash) - kShardBits);
  }
  [[nodiscard]] std::size_t FindBucket(std::string_view key, std::size_t hash) const;
  Entry* Write(std::string_view key, std::size_t hash, std::string_view head,
               std::string_view value, std::size_t spare);
  [[nodiscard]] const Entry* Find(std::string_view key, std::size_t hash) const;
  [[nodiscard]] const Entry* AtMark(const Entry* entry, Mark mark) const;
  void SortBatch() const;
  Entry* FindOrCreate(std::string_view key, std::size_t hash, std::size_t value_bytes,
                      std::size_t spare);
  Entry* NewEntry(std::string_view key, std::size_t capacity);
  void Grow(std::size_t index);
  char* Allocate(std::size_t bytes);

  std::array<Shard, kShards> shards_;
  std::vector<PendingChange> pending_;
  std::string pending_bytes_;
  std::size_t count_ = 0;
  Mark marks_ = 0;
  // Maps an entry to its version before a mark.
  std::unordered_map<const Entry*, const Entry*> old_versions_;
  // For cursors: each entry is in `runs_` or `unsorted_`. Only the thread that changes the overlay,
  // or the single thread that scans it, uses these members.
  mutable std::vector<Run> runs_;
  mutable std::vector<const Entry*> unsorted_;
  mutable bool was_scanned_ = false;
  bool sort_eagerly_ = false;
  std::vector<std::unique_ptr<char[]>> chunks_;
  char* free_ = nullptr;  // Points into the last shared chunk.
  std::size_t free_bytes_ = 0;
  std::size_t memory_bytes_ = 0;
  std::size_t changed_bytes_ = 0;
};

}  // namespace cairn::storage
