#include "base/common/types.h"

#include <charconv>

#include "base/common/printable.h"

namespace cairn {

std::string Hash::Hex() const {
  return HexEncode({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

std::optional<Hash> ParseHash(std::string_view digits) {
  Hash hash;
  if (digits.size() != 2 * hash.bytes.size()) {
    return std::nullopt;
  }
  const char* at = digits.data();
  for (std::uint8_t& byte : hash.bytes) {
    std::from_chars(at, at + 2, byte, 16);
    at += 2;
  }
  return hash.Hex() == digits ? std::optional(hash) : std::nullopt;
}

}  // namespace cairn
