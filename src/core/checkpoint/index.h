#pragma once
// The index of a checkpoint file: it names the parts (part.h), and its digest names the file.
//
//   file     "cairnckp" | u8 1 | parts | index | u64 offset of the index
//   index    u32 cluster version | u64 slot | u32 count | for each part: string first key | 32 hash;
//            then each part's u32 length
//   digest   SHA-256 over "cairnckp" and the index without the lengths
//
// The digest does not cover the lengths. So if no peer's part fits an index that came from a peer, the
// lengths of that index may be wrong, and another peer must be asked for it.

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

/// What a file has before its first part. The last byte is the version of the format.
inline constexpr std::string_view kFileStart = "cairnckp\x01";
/// Bytes of version, slot and count.
inline constexpr std::size_t kIndexStartBytes = 16;
/// Bytes behind the index.
inline constexpr std::size_t kFileEndBytes = 8;
/// Bytes of an index. With keys of 100 bytes it has 2 MB for each GB of the file, so it may exceed a
/// message and must travel in pieces.
inline constexpr std::size_t kMaxIndexBytes = std::size_t{1} << 30;

/// index_parser.h makes one. It never changes, so all threads may use it.
class Index {
 public:
  /// Integrity unless this is the index of that checkpoint.
  [[nodiscard]] Status Expect(Slot slot, const Hash& digest) const;

  /// The file holds the state after the block at this slot.
  [[nodiscard]] Slot slot() const { return slot_; }
  [[nodiscard]] ClusterVersion version() const { return version_; }
  [[nodiscard]] const Hash& digest() const { return digest_; }
  /// The encoded index.
  [[nodiscard]] const std::string& bytes() const { return bytes_; }

  /// The number of parts. They count from 0; the next four functions require a part that exists.
  [[nodiscard]] std::size_t parts() const { return entries_.size(); }
  [[nodiscard]] std::string_view FirstKey(std::size_t part) const;
  [[nodiscard]] Hash HashOf(std::size_t part) const;
  /// Where the part begins in the file.
  [[nodiscard]] std::uint64_t OffsetOf(std::size_t part) const { return entries_.at(part).offset; }
  [[nodiscard]] std::size_t LengthOf(std::size_t part) const { return entries_.at(part).length; }
  /// The only part that can have the key.
  [[nodiscard]] std::size_t PartOf(std::string_view key) const;

  /// Where the index begins in the file.
  [[nodiscard]] std::uint64_t offset() const { return offset_; }
  [[nodiscard]] std::uint64_t file_bytes() const { return offset_ + bytes_.size() + kFileEndBytes; }
  /// What the file has behind the index.
  [[nodiscard]] std::string FileEnd() const;

  /// Takes any number and any bytes, and returns the rows as views into them. Integrity unless they are
  /// that part: by length, form, keys and hash. An erased value is refused.
  [[nodiscard]] Result<std::vector<Row>> Open(std::size_t part, std::string_view bytes) const;
  [[nodiscard]] Status Check(std::size_t part, std::string_view bytes) const {
    return Open(part, bytes).status();
  }

 private:
  friend class IndexParser;
  struct Entry {
    std::uint64_t offset = 0;
    std::uint32_t length = 0;
    std::uint32_t at = 0;  // of its first key in bytes_
  };

  Index() = default;
  [[nodiscard]] std::string_view KeyOf(const Entry& entry) const;

  std::string bytes_;
  std::vector<Entry> entries_;
  ClusterVersion version_ = 0;
  Slot slot_ = 0;
  Hash digest_;
  std::uint64_t offset_ = 0;
};
using IndexPtr = std::shared_ptr<const Index>;

}  // namespace cairn::checkpoint
