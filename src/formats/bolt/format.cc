#include "formats/bolt/format.h"

#include <bit>

#include "base/common/coding.h"

namespace cairn::bolt {
namespace {

constexpr std::uint32_t kBoltMagic = 0xED0CDAED;
constexpr std::uint32_t kBoltVersion = 2;

}  // namespace

std::string EncodePageHeader(std::uint64_t id, PageKind kind, std::size_t elements,
                             std::uint64_t overflow_pages) {
  Writer w;
  w.U64(id).U16(static_cast<std::uint16_t>(kind)).U16(static_cast<std::uint16_t>(elements));
  return w.U32(static_cast<std::uint32_t>(overflow_pages)).Take();
}

std::uint64_t MetaChecksum(std::string_view page) {
  std::uint64_t hash = 0xcbf29ce484222325;
  for (const char byte : page.substr(kPageHeaderBytes, kMetaChecksumOffset - kPageHeaderBytes)) {
    hash = (hash ^ static_cast<std::uint8_t>(byte)) * 0x100000001b3;
  }
  return hash;
}

std::string EncodeMeta(std::uint64_t id, const Meta& meta) {
  Writer w;
  w.Raw(EncodePageHeader(id, PageKind::kMeta, 0, 0));
  w.U32(kBoltMagic).U32(kBoltVersion).U32(meta.page_bytes).U32(0);
  w.U64(meta.root).U64(0).U64(meta.free_list).U64(meta.page_count).U64(meta.txid);
  return w.U64(MetaChecksum(w.bytes())).Take();
}

std::optional<Meta> DecodeMeta(std::string_view page) {
  Reader r(page);
  r.Raw(kPageHeaderBytes);
  const bool is_known = r.U32() == kBoltMagic && r.U32() == kBoltVersion;
  Meta meta;
  meta.page_bytes = r.U32();
  r.U32();
  meta.root = r.U64();
  r.U64();
  meta.free_list = r.U64();
  meta.page_count = r.U64();
  meta.txid = r.U64();
  const std::uint64_t checksum = r.U64();
  const bool is_valid = is_known && r.ok() && checksum == MetaChecksum(page) &&
                        std::has_single_bit(meta.page_bytes) && meta.page_bytes >= kMinPageBytes &&
                        meta.page_bytes <= kMaxPageBytes;
  return is_valid ? std::optional(meta) : std::nullopt;
}

bool HasBoltSignature(std::string_view start) {
  Reader r(start);
  const bool has_meta_header =
      r.U64() == 0 && r.U16() == static_cast<std::uint16_t>(PageKind::kMeta);
  Reader magic_reader(start);
  magic_reader.Raw(kPageHeaderBytes);
  return has_meta_header || magic_reader.U32() == kBoltMagic;
}

}  // namespace cairn::bolt
