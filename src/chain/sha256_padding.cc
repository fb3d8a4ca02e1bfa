#include "chain/sha256_padding.h"

#include <bit>
#include <cstdint>
#include <cstring>

namespace cairn::chain {
namespace {

/// A one bit, and the length.
constexpr std::size_t kLeastPadding = 1 + sizeof(std::uint64_t);

std::uint64_t BigEndian(std::uint64_t value) {
  return std::endian::native == std::endian::big ? value : __builtin_bswap64(value);
}

}  // namespace

bool PaddedMessage::Take(std::span<const std::string_view> parts) {
  head_ = {};
  tail_bytes_ = 0;
  std::size_t size = 0;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    std::string_view part = parts[i];
    // A short message is copied, so that it is hashed in one piece.
    if (i == 0 && part.size() + kLeastPadding > bytes_.size()) {
      head_ = part.substr(0, part.size() / kSha256BlockBytes * kSha256BlockBytes);
      part.remove_prefix(head_.size());
    }
    if (part.size() + kLeastPadding > bytes_.size() - size) {
      head_ = {};
      return false;
    }
    if (!part.empty()) {
      std::memcpy(bytes_.data() + size, part.data(), part.size());
      size += part.size();
    }
  }
  tail_bytes_ =
      (size + kLeastPadding + kSha256BlockBytes - 1) / kSha256BlockBytes * kSha256BlockBytes;
  std::memset(bytes_.data() + size, 0, tail_bytes_ - size);
  bytes_[size] = '\x80';
  // As a whole word: a load right after a write byte by byte would have to wait for it.
  const std::uint64_t bits = BigEndian(std::uint64_t{8} * (head_.size() + size));
  std::memcpy(bytes_.data() + tail_bytes_ - sizeof bits, &bits, sizeof bits);
  return true;
}

}  // namespace cairn::chain
