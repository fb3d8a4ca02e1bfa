#pragma once
// An index from every version of every key to its position in the chain. It serves reads at a past
// revision and lists a key's versions; the state has only the newest version of each key.
//
// The index is derived from the blocks and their effects (changes.h), and lags behind the state. A
// node extends it when idle or when a client needs it, so it adds no cost to a put.
//
// Up to a base (base.h), the index needs only the versions that the base contains. An index behind
// the base is seeded from it, and an index past the base is swept. Both run in short steps.
//
// The index has its own table:
//   "F"                         once there is a base: u64 slot of the base | u8 Stage | the key at
//                               which clearing or seeding resumes
//   "a"                         u8 format version=3 | u64 slot | hash of the block | u64 revision |
//                               unless 0: u32 chunks of the next block that were added
//   "n" key                     the newest version: u64 revision of the creation or deletion |
//                               u64 version, 0 if deleted
//   "v" key' ~revision (8, BE)  a version; key' is escaped as in FoundationDB's tuples: 00 becomes
//                               00 FF, and 00 01 ends the key
//   "b" slot (8, BE)            for each of the block's inline changes: varint revision - created |
//                               varint version, 0 if deleted
//
//   version   varint slot | varint change_index | varint revision - created | varint version, 0 if
//             deleted | varint lease | an optional ValueLocation, never in format 2:
//             u32 offset | u32 length | u64 checksum | u64 time | 16 bytes author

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

/// The location of a value in its encoded block, with the time and author of the put. It avoids
/// reading and verifying a whole block, which can take as long as dozens of single-value reads.
struct ValueLocation {
  std::uint32_t offset = 0;
  std::uint32_t length = 0;
  std::uint64_t checksum = 0;
  Micros time = 0;
  Author author = {};

  /// Returns false if the disk is damaged or another binary computed the checksum. The caller must
  /// then read the whole block.
  [[nodiscard]] bool MatchesChecksum(std::string_view value) const;
  friend bool operator==(const ValueLocation&, const ValueLocation&) = default;
};

struct Version {
  Revision revision = 0;
  Slot slot = 0;
  /// In the block's inline changes; higher indexes name its chunks.
  std::uint32_t change_index = 0;
  Revision created = 0;
  std::uint64_t version = 0;  ///< 0 if the key was deleted.
  std::uint64_t lease = 0;
  /// Absent for a short value, or if the block contains little else.
  std::optional<ValueLocation> location = {};

  [[nodiscard]] bool deleted() const { return version == 0; }
  /// Returns the entry without value, time and author.
  [[nodiscard]] api::Entry ToEntry(std::string_view key) const {
    return {std::string(key), {}, slot, revision, created, version, lease};
  }
  friend bool operator==(const Version&, const Version&) = default;
};

class VersionIndex {
 public:
  /// Opens the index in `table`, which is not owned and must outlive this object. An empty table is
  /// the index at genesis; only then does a Bloom filter of `filter_bits` save the lookups of new
  /// keys. Requires: IsSupportedFormat(*table).
  explicit VersionIndex(Table* table, std::size_t filter_bits = 0);
  [[nodiscard]] static bool IsSupportedFormat(const Table& table);

  /// Adds the block at slot() + 1, which the machine must have applied.
  void Add(const Block& block, const StateMachine& machine);
  /// Works like Add, but stops after the block's next effects chunk, if any. Until slot() reaches
  /// the block, query the index only for revisions up to revision().
  void AddStep(const Block& block, const StateMachine& machine);

  /// Runs one step of rebuilding the index from the base: first erases the old rows, then adds the
  /// base's versions. After the last step slot() is base.slot; until then it is 0, and the index
  /// must not be read. Returns any error of the base, after which the step can be retried.
  /// Requires: slot() < base.slot and floor() <= base.slot.
  [[nodiscard]] Status Seed(const Base& base, const Hash& block_hash,
                            std::size_t rows = 4 * kSweepRowsPerStep);
  /// Runs one step of the sweep, which erases each key's versions up to the base, except the newest
  /// if that is not a delete. Requires: floor() <= base <= slot().
  void Sweep(Slot base, std::size_t rows = kSweepRowsPerStep);
  [[nodiscard]] bool IsSwept(Slot base) const { return floor_ >= base && stage_ == Stage::kSwept; }
  /// Returns the base of the latest seeding or sweep. The index can't serve a lower base.
  [[nodiscard]] Slot floor() const { return floor_; }

  /// These three describe the last block that was added completely.
  [[nodiscard]] Slot slot() const { return slot_; }
  [[nodiscard]] const Hash& hash() const { return hash_; }
  [[nodiscard]] Revision revision() const { return revision_; }

  /// Returns the key's age after each inline change of a block. Requires: the block was added.
  [[nodiscard]] std::vector<KeyAge> AgesIn(Slot slot, const Changes& changes) const;
  /// Returns the key's newest version up to revision `at`, or nullopt if it had none.
  [[nodiscard]] std::optional<Version> Find(std::string_view key, Revision at) const;
  /// Visits the key's versions up to revision `at`, newest first, until `visit` returns false.
  void Visit(std::string_view key, Revision at,
             const std::function<bool(const Version& version)>& visit) const;
  /// `is_newest` is true if the index has no later version of the key.
  using KeyVisitor =
      std::function<bool(std::string_view key, const Version& version, bool is_newest)>;
  /// Visits the keys in [from, to) that existed at revision `at`, in order, until `visit` returns
  /// false. An empty `to` means no upper bound. Starts no new key after examining `max_versions`
  /// versions of any revision. Returns the key at which it stopped, or "" at the end.
  [[nodiscard]] std::string VisitAt(std::string_view from, std::string_view to, Revision at,
                                    std::size_t max_versions, const KeyVisitor& visit) const;

 private:
  enum class Stage : std::uint8_t { kSwept = 0, kSweeping = 1, kClearing = 2, kSeeding = 3 };
  struct SweepCursor {
    std::string next = "b";
    std::string kept_row = {};  // the last row that was its key's newest version up to the base
    bool is_delete = false;     // whether kept_row is a delete
  };

  Status SeedRows(const Base& base, std::size_t rows);
  /// Appends the rows that the sweep can erase, once it has seen `row`, to `obsolete`.
  void CollectObsolete(std::string_view row, std::string_view value,
                       std::vector<std::string>* obsolete);
  void SavePosition();
  void SaveStage();
  /// Returns false if the key was definitely not in the index before.
  bool AddToFilter(std::string_view key);
  Version AddChange(const Change& change, Slot slot, std::size_t change_index,
                    const std::optional<ValueLocation>& location = {});

  Table* table_;
  std::vector<bool> filter_;  // Bloom filter of all indexed keys; empty if disabled
  Slot slot_ = 0;
  Hash hash_;
  Revision revision_ = 1;
  std::uint32_t chunks_added_ = 0;  // of the block at slot_ + 1
  Slot floor_ = 0;
  Stage stage_ = Stage::kSwept;
  std::string next_;  // where clearing or seeding resumes
  SweepCursor sweep_;
};

}  // namespace cairn::kv
