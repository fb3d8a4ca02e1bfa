#pragma once
// The file of bbolt, the database in which etcd keeps its state. Numbers are little-endian.
//
//   page      u64 id | u16 kind | u16 elements | u32 further pages that it covers | content
//   meta      pages 0 and 1: u32 magic | u32 version | u32 page size | u32 0 | u64 root page | u64 0 |
//             u64 page of the free list | u64 pages | u64 transaction | u64 FNV-1a of these 56 bytes
//   branch    for each element: u32 offset | u32 key length | u64 child page. Then the keys
//   leaf      for each element: u32 flags | u32 offset | u32 key length | u32 value length. Then each key
//             with its value. An offset counts from its element
//   bucket    the value of an element of the root tree: u64 root page | u64 0. With root page 0, the
//             bucket's only leaf follows in the value

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace cairn::bolt {

inline constexpr std::size_t kPageHeadBytes = 16;
inline constexpr std::size_t kElementBytes = 16;
inline constexpr std::size_t kBucketHeadBytes = 16;
/// Of a meta page: the bytes that are used, and where its checksum stands.
inline constexpr std::size_t kMetaBytes = 80;
inline constexpr std::size_t kMetaChecksumAt = 72;
inline constexpr std::size_t kSignatureBytes = kPageHeadBytes + 4;  ///< Up to the end of the magic.
/// A page has the size of a page of memory on the machine that made the file.
inline constexpr std::uint32_t kLeastPageBytes = 512;
inline constexpr std::uint32_t kMostPageBytes = 64 * 1024;
inline constexpr std::uint32_t kBucketFlag = 1;

enum class PageKind : std::uint16_t { kBranch = 1, kLeaf = 2, kMeta = 4, kFreeList = 16 };

struct Meta {
  std::uint32_t page_bytes = 4096;
  std::uint64_t root = 0;
  std::uint64_t free_list = 0;
  std::uint64_t pages = 0;
  std::uint64_t transaction = 0;  ///< The meta page with the higher one counts.

  [[nodiscard]] std::uint64_t bytes() const { return pages * page_bytes; }
  friend bool operator==(const Meta&, const Meta&) = default;
};

[[nodiscard]] std::string PageHead(std::uint64_t id, PageKind kind, std::size_t elements,
                                   std::uint64_t further_pages);
/// The first kMetaBytes of page `id`.
[[nodiscard]] std::string EncodeMeta(std::uint64_t id, const Meta& meta);
/// Nothing unless the page begins with a whole meta of the known version and a possible page size.
[[nodiscard]] std::optional<Meta> DecodeMeta(std::string_view page);
/// Requires: kMetaChecksumAt bytes at least.
[[nodiscard]] std::uint64_t MetaChecksum(std::string_view page);
/// Whether a file that begins so is meant to be one of bbolt, though it may be damaged or cut.
/// It looks at kSignatureBytes.
[[nodiscard]] bool BeginsLikeBolt(std::string_view start);

}  // namespace cairn::bolt
