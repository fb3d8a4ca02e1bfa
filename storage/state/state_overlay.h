#pragma once
// An overlay: the changes to the state that RocksDB does not hold yet. It is a hash table, because
// the state machine mostly puts and rarely walks in order. Entries are sorted only when somebody
// walks, some thousands at a time: each cursor leaves less to do for the next one. An overlay that
// follows a walked one sorts its entries as they come.
//
// The key and the value of an entry lie together in large pieces of memory that are freed as a
// whole. So a put touches two places and allocates nothing, and an overlay reports exactly the
// memory that it takes. Both places usually miss the processor's cache, and waiting for them was
// half the cost of applying a block. So changes are noted first and made in batches, after all
// their places have been prefetched.
//
// A long delete brings millions of entries into one overlay. So the hash table consists of shards, which
// grow one at a time.
//
// A cursor can walk an overlay as it was at a mark. A mark costs nothing. The first change of a key
// after it leaves the old entry in place.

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

  /// A key, and its value or "erased".
  class Entry {
   public:
    [[nodiscard]] std::string_view key() const { return {Bytes(), key_bytes_}; }
    /// The value is to be merged with what lies below this overlay (core/kv/record.h).
    [[nodiscard]] bool merges() const { return merges_; }
    /// Empty if the key is erased.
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
    std::uint32_t room_ = 0;  // The room for a value.
    Mark marks_ = 0;          // At its last change.
    bool erased_ = false;
    bool merges_ = false;
    bool is_replaced_ = false;  // A newer entry has the key.
  };

  /// `sorts`: somebody will probably walk it.
  explicit Overlay(bool sorts = false);

  void Put(std::string_view key, std::string_view value) { Note(key, value, Change::kPut); }
  void Merge(std::string_view key, std::string_view record) { Note(key, record, Change::kMerge); }
  void Erase(std::string_view key) { Note(key, {}, Change::kErase); }
  /// Makes the noted changes. All functions below require it.
  void Settle();

  /// Sets a mark after all changes that were made.
  Mark SetMark() { return marks_++; }

  /// Null if this overlay has no entry for the key. Valid until the next change.
  [[nodiscard]] const Entry* Find(std::string_view key) const;
  /// All entries, sorted by key.
  [[nodiscard]] std::vector<const Entry*> Sorted() const;
  /// One of kShards parts of the entries, in no order. A key is in the same part of every overlay.
  [[nodiscard]] std::vector<const Entry*> InShard(std::size_t shard) const;
  /// A copy of the entries as they were at the mark. Like Sorted, it may run on another thread than a
  /// cursor, as long as the overlay does not change.
  [[nodiscard]] std::unique_ptr<Overlay> CopyAt(Mark mark) const;
  /// Adds one shard's entries, as they were at the mark, to `copy`. It does not require Settle.
  void CopyShardAt(std::size_t shard, Mark mark, Overlay* copy) const;

  /// Whether a cursor has walked it.
  [[nodiscard]] bool was_walked() const { return was_walked_; }
  [[nodiscard]] bool empty() const { return count_ == 0; }
  [[nodiscard]] std::size_t size() const { return count_; }
  /// The number of bytes of memory that the entries take.
  [[nodiscard]] std::size_t held_bytes() const { return held_bytes_; }
  /// Returns the average memory of an entry, or 0 if there is none.
  [[nodiscard]] std::size_t BytesPerEntry() const { return empty() ? 0 : held_bytes_ / count_; }
  /// The number of bytes of all changes so far, including repeated changes of a key: the work of a
  /// replay.
  [[nodiscard]] std::size_t changed_bytes() const { return changed_bytes_; }

  /// Walks the entries with from <= key < to (an empty `to`: to the end) in order, as they were at
  /// the mark. The overlay must not change meanwhile. A null overlay counts as empty.
  class Cursor {
   public:
    static constexpr Mark kPresent = ~Mark{0};
    Cursor(const Overlay* overlay, std::string_view from, std::string_view to,
           Mark mark = kPresent);

    /// Null at the end.
    [[nodiscard]] const Entry* at() const { return at_; }
    [[nodiscard]] bool IsAt(std::string_view key) const {
      return at() != nullptr && at()->key() == key;
    }
    void Next();

   private:
    using Piece = std::span<const Entry* const>;
    [[nodiscard]] const Entry* First() const;
    void Look();
    void Drop();

    const Overlay* overlay_;
    Mark mark_;
    // Two heaps: the least entry is at the front.
    std::vector<const Entry*> loose_;
    std::vector<Piece> pieces_;  // none is empty
    const Entry* at_ = nullptr;
  };

 private:
  enum class Change : std::uint8_t { kPut, kMerge, kErase };
  /// Sorted entries. An entry that has grown since then stands here with its old place, which still
  /// has the key.
  using Run = std::vector<const Entry*>;

  struct Place {
    std::size_t hash = 0;
    Entry* entry = nullptr;
  };

  struct Shard {
    std::vector<Place> places;  // Open addressing; the size is a power of two.
    std::size_t room = 0;       // for more entries, before it grows
  };

  struct Noted {
    std::size_t hash = 0;
    std::size_t offset = 0;  // In noted_bytes_: the key, then the value.
    std::size_t key_bytes = 0;
    std::size_t value_bytes = 0;
    Change change = Change::kPut;
  };

  void Note(std::string_view key, std::string_view value, Change change);
  /// Notes a copy of another overlay's entry, unless it is null.
  void NoteCopy(const Entry* entry);
  void Make(const Noted& noted);
  [[nodiscard]] static std::size_t ShardOf(std::size_t hash) {
    return hash >> (8 * sizeof(hash) - kShardBits);
  }
  [[nodiscard]] std::size_t PlaceOf(std::string_view key, std::size_t hash) const;
  Entry* Write(std::string_view key, std::size_t hash, std::string_view head,
               std::string_view value, std::size_t spare);
  [[nodiscard]] const Entry* Find(std::string_view key, std::size_t hash) const;
  [[nodiscard]] const Entry* AtMark(const Entry* entry, Mark mark) const;
  void Order() const;
  Entry* EntryFor(std::string_view key, std::size_t hash, std::size_t value_bytes,
                  std::size_t spare);
  Entry* NewEntry(std::string_view key, std::size_t room);
  void Grow(std::size_t index);
  char* Allocate(std::size_t bytes);

  std::array<Shard, kShards> shards_;
  std::vector<Noted> noted_;
  std::string noted_bytes_;
  std::size_t count_ = 0;
  Mark marks_ = 0;
  std::unordered_map<const Entry*, const Entry*> before_;  // What an entry replaced after a mark.
  // For cursors: all entries are in one of the two. Only the thread that changes the overlay, or the
  // only one that reads it in order, uses them.
  mutable std::vector<Run> runs_;
  mutable std::vector<const Entry*> unsorted_;
  mutable bool was_walked_ = false;
  bool sorts_ = false;
  std::vector<std::unique_ptr<char[]>> pieces_;
  char* free_ = nullptr;  // In the last shared piece.
  std::size_t free_bytes_ = 0;
  std::size_t held_bytes_ = 0;
  std::size_t changed_bytes_ = 0;
};

}  // namespace cairn::storage
