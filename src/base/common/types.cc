#include "base/common/types.h"

#include <charconv>

namespace cairn {

std::string Hash::Hex() const {
  static constexpr char kDigits[] = "0123456789abcdef";
  std::string text;
  text.reserve(bytes.size() * 2);
  for (const std::uint8_t byte : bytes) {
    text.push_back(kDigits[byte >> 4]);
    text.push_back(kDigits[byte & 15]);
  }
  return text;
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
