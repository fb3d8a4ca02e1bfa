#pragma once
// The index of a checkpoint file lists the file's parts (part.h). Its digest identifies the file.
//
//   file     "cairnckp" | u8 1 | parts | index | u64 offset of the index
//   index    u32 cluster version | u64 slot | u32 count |
//            for each part: string first key | 32 hash; then each part's u32 length
//   digest   SHA-256 over "cairnckp" and the index without the lengths
//
// The digest does not cover the lengths. If an index came from a peer and no peer's part matches
// it, its lengths may be wrong, and the index must be fetched from another peer.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"
#include "base/common/version.h"
#include "core/checkpoint/part.h"

namespace cairn::checkpoint {

/// The bytes before the first part. The last byte is the format version.
inline constexpr std::string_view kFileHeader = "cairnckp\x01";
/// The size of the cluster version, slot and count that start an index.
inline constexpr std::size_t kIndexHeaderBytes = 16;
/// The size of the index offset that ends the file.
inline constexpr std::size_t kFooterBytes = 8;
/// With 100-byte keys, an index takes 2 MB per GB of the file. It can therefore exceed a message,
/// and must be sent in chunks.
inline constexpr std::size_t kMaxIndexBytes = std::size_t{1} << 30;

/// Created by IndexParser (index_parser.h). Immutable, and therefore thread-safe.
class Index {
 public:
  /// Returns kIntegrity if the slot or the digest differs.
  [[nodiscard]] Status CheckSlotAndDigest(Slot slot, const Hash& digest) const;

  /// The file holds the state after the block at this slot.
  [[nodiscard]] Slot slot() const { return slot_; }
  [[nodiscard]] ClusterVersion version() const { return version_; }
  [[nodiscard]] const Hash& digest() const { return digest_; }
  /// Returns the encoded index.
  [[nodiscard]] const std::string& bytes() const { return bytes_; }

  /// Parts are numbered from 0. The accessors below require part < part_count().
  [[nodiscard]] std::size_t part_count() const { return entries_.size(); }
  [[nodiscard]] std::string_view FirstKey(std::size_t part) const;
  [[nodiscard]] Hash PartHash(std::size_t part) const;
  [[nodiscard]] std::uint64_t PartOffset(std::size_t part) const {
    return entries_.at(part).offset;
  }
  [[nodiscard]] std::size_t PartLength(std::size_t part) const { return entries_.at(part).length; }
  /// Returns the only part that can contain `key`.
  [[nodiscard]] std::size_t FindPart(std::string_view key) const;

  /// Returns the offset of the index in the file.
  [[nodiscard]] std::uint64_t offset() const { return offset_; }
  [[nodiscard]] std::uint64_t file_bytes() const { return offset_ + bytes_.size() + kFooterBytes; }
  [[nodiscard]] std::string EncodeFooter() const;

  /// Verifies untrusted `bytes` as part number `part`, and returns its rows as views into `bytes`.
  /// Returns kIntegrity for a wrong number, length, format, key or hash, or an erased value.
  [[nodiscard]] Result<std::vector<Row>> VerifyPart(std::size_t part, std::string_view bytes) const;
  [[nodiscard]] Status CheckPart(std::size_t part, std::string_view bytes) const {
    return VerifyPart(part, bytes).status();
  }

 private:
  friend class IndexParser;
  struct Entry {
    std::uint64_t offset = 0;
    std::uint32_t length = 0;
    std::uint32_t key_offset = 0;  // offset of the part's first key in bytes_
  };

  Index() = default;
  [[nodiscard]] std::string_view EntryKey(const Entry& entry) const;

  std::string bytes_;
  std::vector<Entry> entries_;
  ClusterVersion version_ = 0;
  Slot slot_ = 0;
  Hash digest_;
  std::uint64_t offset_ = 0;
};
using IndexPtr = std::shared_ptr<const Index>;

}  // namespace cairn::checkpoint
