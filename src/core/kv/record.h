#pragma once
// The record format, in which the store keeps a key's entry in the table.
//
//   record   u8 flags: 1 delta, 2 placed, 4 separate | varint slot | varint revision |
//            varint revision - created | varint version | varint lease | value
//
// A separate record has "u32 size | u64 XXH3" as its value (storage/state/separate_values.h).
//
// A put does not read the record that it replaces, because the read would take longer than the put.
// It writes a delta record, which continues the older record: its `created` and `version` count
// only from this put on. The table merges the two (MergedRecord) when it has both at hand: in an
// overlay, in a RocksDB compaction, or for a reader that needs these fields. Merging is idempotent,
// because a reader may find a record in both an overlay and the database during a flush.

#include <array>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "base/common/coding.h"
#include "base/common/types.h"

namespace cairn::kv {

/// When a key was created and how often it has been put since. Blocks do not record either.
struct KeyAge {
  Revision created = 0;
  std::uint64_t version = 0;
};

/// A key's entry without its value.
struct RecordHead {
  bool is_delta = false;      ///< `created` and `version` do not yet include older records.
  Slot slot = 0;              ///< The block that last wrote the key.
  Revision revision = 0;      ///< Revision of the last put (etcd: mod_revision).
  Revision created = 0;       ///< Revision of the first put (etcd: create_revision).
  std::uint64_t version = 0;  ///< Number of puts since the creation.
  std::uint64_t lease = 0;    ///< 0: none.
  /// Old states only: the value is a location in a file (storage/migration/external_values.h).
  bool placed = false;
  bool separate = false;  ///< The value is stored in another row.

  friend bool operator==(const RecordHead&, const RecordHead&) = default;
};

inline constexpr int kDeltaFlag = 1;
inline constexpr int kPlacedFlag = 2;
inline constexpr int kSeparateFlag = 4;

class EncodedRecordHead {
 public:
  explicit EncodedRecordHead(const RecordHead& head);
  [[nodiscard]] std::string_view view() const { return {bytes_.data(), size_}; }

 private:
  std::array<char, 1 + 5 * kMaxVarintBytes> bytes_;
  std::size_t size_;
};

/// Overwrites `record`, reusing its allocation.
void EncodeRecord(const RecordHead& head, std::string_view value, std::string* record);
/// Returns the head and points `value` into `record`, which must be well-formed.
RecordHead DecodeRecord(std::string_view record, std::string_view* value);

[[nodiscard]] inline bool IsSeparate(std::string_view record) {
  return !record.empty() && (record.front() & ~kDeltaFlag) == kSeparateFlag;
}
/// These two return the size that applies with the value inline, even for a separate record.
[[nodiscard]] std::size_t RecordSize(std::string_view record);
[[nodiscard]] std::size_t ValueSize(std::string_view record);

/// The result of merging a record onto an older record of the same key.
class MergedRecord {
 public:
  /// `older` is nullopt if the key does not exist. `newer` must outlive this object.
  MergedRecord(std::optional<std::string_view> older, std::string_view newer);

  /// The merged record is head() followed by value().
  [[nodiscard]] std::string_view head() const { return head_.view(); }
  [[nodiscard]] std::string_view value() const { return value_; }
  [[nodiscard]] bool is_delta() const { return is_delta_; }
  [[nodiscard]] std::string ToString() const;

 private:
  /// Also sets value_ and is_delta_.
  RecordHead Merge(std::optional<std::string_view> older, std::string_view newer);

  std::string_view value_;
  bool is_delta_ = false;
  EncodedRecordHead head_;
};

}  // namespace cairn::kv
