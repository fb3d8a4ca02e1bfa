#pragma once
// An index of all versions of all keys: where in the chain each one stands. It answers what a key
// had at a revision, and what happened to it. The state has only the newest versions, and does not
// know how a key came to be (record.h).
//
// The index is derived from the blocks and their effects (changes.h), and lags behind the state. A
// node works on it when it is idle, or when a client asks for what it has: so it costs a put nothing.
//
// Of the blocks up to a base (base.h) it needs only the versions that the base has. An index that has not
// reached the base is seeded from it. One that has passed it is swept. Both go in short steps.
//
// In its own table:
//   "F"                                once it has met a base: u64 slot of that base | u8 Stage | the key at
//                                      which clearing or seeding goes on
//   "a"                                u8 format version=3, u64 slot, hash of the block, u64 revision;
//                                      unless it is 0: u32 pieces of the next block that were added
//   "n" key                            of its newest version: u64 created, or at which it was deleted;
//                                      u64 version, 0: deleted
//   "v" key' ~revision (8, BE)         a version; key' as FoundationDB's tuples write it: 00 becomes
//                                      00 FF, and 00 01 ends it
//   "b" slot (8, BE)                   the versions that the block made: for each of Changes::all()
//                                      varint revision - created | varint version, 0: deleted
// A version: varint slot | varint place among the changes of its block | varint revision - created |
//            varint version, 0: deleted | varint lease | perhaps a ValuePlace, which format 2 never has:
//            u32 offset | u32 length | u64 checksum | u64 time | 16 bytes author

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/range.h"
#include "core/kv/base.h"
#include "core/kv/changes.h"
#include "core/kv/effects_sweep.h"
#include "core/kv/record.h"
#include "core/kv/state_machine.h"
#include "core/kv/table.h"

namespace cairn::kv {

/// Where a value lies in its encoded block, and what else that block says of it. Reading and verifying a
/// block of many requests takes as long as reading dozens of single values.
struct ValuePlace {
  std::uint32_t offset = 0;
  std::uint32_t length = 0;
  std::uint64_t checksum = 0;
  Micros time = 0;
  Author author = {};

  /// If not, the disk is damaged or another program has made the checksum: read the whole block.
  [[nodiscard]] bool Fits(std::string_view value) const;
  friend bool operator==(const ValuePlace&, const ValuePlace&) = default;
};

struct Version {
  Revision revision = 0;
  Slot slot = 0;
  std::uint32_t place = 0;  ///< Among Changes::all() of the block; beyond these, among its pieces.
  Revision created = 0;
  std::uint64_t version = 0;  ///< 0: the key was deleted.
  std::uint64_t lease = 0;
  std::optional<ValuePlace> value =
      {};  ///< Not for short values, nor if the block has little else.

  [[nodiscard]] bool deleted() const { return version == 0; }
  /// Its entry, without value, time and author.
  [[nodiscard]] api::Entry Head(std::string_view key) const {
    return {std::string(key), {}, slot, revision, created, version, lease};
  }
  friend bool operator==(const Version&, const Version&) = default;
};

class VersionIndex {
 public:
  /// An empty table is the index of genesis. `table` is not owned and must outlive this object.
  /// Requires: IsKnown(*table).
  /// If the table is empty, a Bloom filter of `filter_bits` spares the search for keys that are new.
  explicit VersionIndex(Table* table, std::size_t filter_bits = 0);
  /// False if the table has another format.
  [[nodiscard]] static bool IsKnown(const Table& table);

  /// Adds the block at slot() + 1, which the machine has applied.
  void Add(const Block& block, const StateMachine& machine);
  /// The same, but only up to the end of the next piece of its effects, if there is one. Until slot()
  /// is the block's, the index must be asked only about revisions up to revision().
  void AddSome(const Block& block, const StateMachine& machine);

  /// One step towards the base: it erases what the index had, then adds the versions of the base. After
  /// the last step slot() is the base's; until then it is 0, and the index must not be read. An error of
  /// the base is passed on, and the step can be repeated. Requires: slot() < base.slot; floor() <= base.slot.
  [[nodiscard]] Status Seed(const Base& base, const Hash& block, std::size_t rows = 4 * kSweptRows);
  /// One step of the sweep. Of each key's versions up to the base it keeps the newest, unless that is a
  /// delete. Requires: floor() <= base <= slot().
  void Sweep(Slot base, std::size_t rows = kSweptRows);
  [[nodiscard]] bool IsSwept(Slot base) const { return floor_ >= base && stage_ == Stage::kSwept; }
  /// The greatest base that it has met. It can't serve a node whose base is lower.
  [[nodiscard]] Slot floor() const { return floor_; }

  /// The last block that was added, and its hash.
  [[nodiscard]] Slot slot() const { return slot_; }
  [[nodiscard]] const Hash& hash() const { return hash_; }
  [[nodiscard]] Revision revision() const { return revision_; }

  /// The age of the key after each change of a block. Requires: the block was added.
  [[nodiscard]] std::vector<Age> AgesIn(Slot slot, const Changes& changes) const;
  /// The newest version of the key at this revision; nothing if it had none yet.
  [[nodiscard]] std::optional<Version> Find(std::string_view key, Revision at) const;
  /// The versions of the key up to this revision, newest first, until visit returns false.
  void Visit(std::string_view key, Revision at,
             const std::function<bool(const Version& version)>& visit) const;
  /// `is_newest`: the key has not changed since.
  using VisitKey =
      std::function<bool(std::string_view key, const Version& version, bool is_newest)>;
  /// Visits the keys with from <= key < to (an empty `to`: to the end) that existed at this revision, in
  /// order, until visit returns false. It begins no further key when it has looked at `most` versions, of
  /// any revision. Returns the key at which it stopped, or nothing at the end.
  [[nodiscard]] std::string VisitAt(std::string_view from, std::string_view to, Revision at,
                                    std::size_t most, const VisitKey& visit) const;

 private:
  enum class Stage : std::uint8_t { kSwept = 0, kSweeping = 1, kClearing = 2, kSeeding = 3 };
  /// Where a sweep stands.
  struct Pass {
    std::string next = "b";
    std::string kept = {};  // the row of the last version that was the newest one up to the base
    bool is_delete = false;
  };

  Status AddSomeOf(const Base& base, std::size_t rows);
  /// Adds what a row makes needless to `gone`.
  void Judge(std::string_view row, std::string_view value, std::vector<std::string>* gone);
  void SavePosition();
  void SaveStage();
  /// False if the index surely does not have the key yet.
  bool Note(std::string_view key);
  Version AddChange(const Change& change, Slot slot, std::size_t place,
                    const std::optional<ValuePlace>& value = {});

  Table* table_;
  std::vector<bool> filter_;  // of all keys in the index; empty: there is none
  Slot slot_ = 0;
  Hash hash_;
  Revision revision_ = 1;
  std::uint32_t pieces_ = 0;  // of the next block that were added
  Slot floor_ = 0;
  Stage stage_ = Stage::kSwept;
  std::string next_;  // of clearing or seeding
  Pass pass_;
};

}  // namespace cairn::kv
