#pragma once
// The file format of bbolt, the database in which etcd keeps its state. Numbers are little-endian.
//
//   page      u64 id | u16 kind | u16 elements | u32 overflow pages | content
//   meta      pages 0 and 1: u32 magic | u32 version | u32 page size | u32 0 | u64 root page |
//             u64 0 | u64 free list page | u64 page count | u64 txid | u64 FNV-1a of these 56 bytes
//   branch    per element: u32 offset | u32 key length | u64 child page. Then the keys
//   leaf      per element: u32 flags | u32 offset | u32 key length | u32 value length. Then each
//             key with its value. Offsets are relative to their element
//   bucket    the value of an element of the root tree: u64 root page | u64 0. If the root page is
//             0, the bucket's only leaf follows inline

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace cairn::bolt {

inline constexpr std::size_t kPageHeaderBytes = 16;
inline constexpr std::size_t kElementBytes = 16;
inline constexpr std::size_t kBucketHeaderBytes = 16;
/// The used size of a meta page.
inline constexpr std::size_t kMetaBytes = 80;
inline constexpr std::size_t kMetaChecksumOffset = 72;
/// The bytes up to the end of the magic.
inline constexpr std::size_t kSignatureBytes = kPageHeaderBytes + 4;
/// The page size is the memory page size of the machine that created the file.
inline constexpr std::uint32_t kMinPageBytes = 512;
inline constexpr std::uint32_t kMaxPageBytes = 64 * 1024;
inline constexpr std::uint32_t kBucketFlag = 1;

enum class PageKind : std::uint16_t { kBranch = 1, kLeaf = 2, kMeta = 4, kFreeList = 16 };

struct Meta {
  std::uint32_t page_bytes = 4096;
  std::uint64_t root = 0;
  std::uint64_t free_list = 0;
  std::uint64_t page_count = 0;
  std::uint64_t txid = 0;  ///< The meta page with the higher value is current.

  [[nodiscard]] std::uint64_t bytes() const { return page_count * page_bytes; }
  friend bool operator==(const Meta&, const Meta&) = default;
};

[[nodiscard]] std::string EncodePageHeader(std::uint64_t id, PageKind kind, std::size_t elements,
                                           std::uint64_t overflow_pages);
/// Returns the first kMetaBytes of meta page `id`.
[[nodiscard]] std::string EncodeMeta(std::uint64_t id, const Meta& meta);
/// Returns nullopt unless the magic, version, page size and checksum are all valid.
[[nodiscard]] std::optional<Meta> DecodeMeta(std::string_view page);
/// Requires: the page has at least kMetaChecksumOffset bytes.
[[nodiscard]] std::uint64_t MetaChecksum(std::string_view page);
/// Returns true if the first kSignatureBytes look like a bbolt file, even a damaged one.
[[nodiscard]] bool HasBoltSignature(std::string_view start);

}  // namespace cairn::bolt
