#pragma once
// How the store keeps the entry of a key in the table.
//
//   record   u8 flags: 1 continues, 2 placed, 4 separate | varint slot | varint revision |
//            varint revision - created | varint version | varint lease | value
//
// A separate record has "u32 size | u64 XXH3" instead of its value (storage/state/separate_values.h).
//
// A put does not read what it replaces, because that would take longer than the put itself. It
// writes a record that continues: it counts `created` and `version` from itself on. MergedRecord
// adds what the older record of the key says. The table does that when it has both at hand: within
// an overlay, in a merge of RocksDB's files, or for a reader who wants to know. A record that is
// merged a second time changes nothing: while an overlay is written to the database, a reader may
// find it in both.

#include <array>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "base/common/coding.h"
#include "base/common/types.h"

namespace cairn::kv {

/// What a block does not say of a key that it puts or deletes.
struct Age {
  Revision created = 0;
  std::uint64_t version = 0;
};

/// A key's entry without its value.
struct RecordHead {
  bool continues = false;     ///< `created` and `version` lack what an older record may say.
  Slot slot = 0;              ///< Of the block that last wrote the key.
  Revision revision = 0;      ///< At which the key was last written (etcd: mod_revision).
  Revision created = 0;       ///< At which it was created (etcd: create_revision).
  std::uint64_t version = 0;  ///< Number of puts since then.
  std::uint64_t lease = 0;    ///< 0: none.
  bool placed = false;        ///< Only in old states: storage/migration/placed_values.h.
  bool separate = false;      ///< The value is stored in another row.

  friend bool operator==(const RecordHead&, const RecordHead&) = default;
};

inline constexpr int kContinuesFlag = 1;
inline constexpr int kPlacedFlag = 2;
inline constexpr int kSeparateFlag = 4;

/// The encoded form of a head.
class HeadBytes {
 public:
  explicit HeadBytes(const RecordHead& head);
  [[nodiscard]] std::string_view view() const { return {bytes_.data(), size_}; }

 private:
  std::array<char, 1 + 5 * kMaxVarintBytes> bytes_;
  std::size_t size_;
};

/// Discards the content of `record` but reuses its memory.
void EncodeRecord(const RecordHead& head, std::string_view value, std::string* record);
/// `value` receives a view into the record. Requires: the bytes are a record.
RecordHead DecodeRecord(std::string_view record, std::string_view* value);

[[nodiscard]] inline bool IsSeparate(std::string_view record) {
  return !record.empty() && (record.front() & ~kContinuesFlag) == kSeparateFlag;
}
/// Both sizes are the same for a separate record as for its whole form.
[[nodiscard]] std::size_t RecordSize(std::string_view record);
[[nodiscard]] std::size_t ValueSize(std::string_view record);

/// A record on top of an older one of the same key.
class MergedRecord {
 public:
  /// `older`: nothing if the key does not exist. `newer` must outlive this object.
  MergedRecord(std::optional<std::string_view> older, std::string_view newer);

  /// The record is the head, followed by the value.
  [[nodiscard]] std::string_view head() const { return head_.view(); }
  [[nodiscard]] std::string_view value() const { return value_; }
  [[nodiscard]] bool continues() const { return continues_; }
  [[nodiscard]] std::string Text() const;

 private:
  /// Sets value_ and continues_.
  RecordHead Merge(std::optional<std::string_view> older, std::string_view newer);

  std::string_view value_;
  bool continues_ = false;
  HeadBytes head_;
};

}  // namespace cairn::kv
