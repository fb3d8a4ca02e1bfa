#include "base/common/printable.h"

#include <sodium.h>

#include <algorithm>

namespace cairn {

std::string Printable(std::string_view bytes, std::size_t max_bytes) {
  std::string shown(bytes.substr(0, max_bytes));
  for (std::size_t i = 0; i < shown.size(); ++i) {
    const auto octet = static_cast<unsigned char>(shown[i]);
    const bool is_c1_control =
        octet == 0xc2 && (i + 1 == shown.size() || static_cast<unsigned char>(shown[i + 1]) < 0xa0);
    if (octet < 0x20 || octet == 0x7f || is_c1_control) {
      shown[i] = '?';
    }
    if (is_c1_control && i + 1 < shown.size()) {
      shown[++i] = '?';
    }
  }
  return shown;
}

std::string HexEncode(std::string_view bytes) {
  std::string digits(2 * bytes.size(), '\0');
  sodium_bin2hex(digits.data(), digits.size() + 1,
                 reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size());
  return digits;
}

bool HasKeyContent(std::string_view text) {
  const auto has = [text](std::string_view part) { return text.find(part) != text.npos; };
  // The last two are "cairn-key" and "-----BEGIN" in base64.
  return (has("link-public") && has("link-secret")) || has("PRIVATE KEY-----") ||
         has("Y2Fpcm4ta2V5") || has("LS0tLS1CRUdJT");
}

bool MayBeSecret(std::string_view text) {
  constexpr std::string_view kBase64 =
      "0123456789abcdefABCDEFghijklmnopqrstuvwxyzGHIJKLMNOPQRSTUVWXYZ+/";
  for (std::size_t at = 0, end = 0; at < text.size(); at = end + 1) {
    end = std::min(text.find_first_not_of(kBase64, at), text.size());
    const bool is_hex =
        text.substr(at, end - at).find_first_not_of(kBase64.substr(0, 22)) == text.npos;
    // 32 bytes have 64 hexadecimal digits, or 43 digits and one "=" in base64.
    if ((is_hex && end - at >= 64) || (end - at == 43 && text.substr(end).starts_with('='))) {
      return true;
    }
  }
  return HasKeyContent(text);
}

}  // namespace cairn
