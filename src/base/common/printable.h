#pragma once
// Makes untrusted input safe to print: replaces control characters and detects misplaced secrets.

#include <string>
#include <string_view>

namespace cairn {

/// Returns the first `max_bytes` bytes, with '?' for each byte of a control character. This
/// includes the C1 controls U+0080 to U+009F.
[[nodiscard]] std::string Printable(std::string_view bytes, std::size_t max_bytes = 64);

/// Returns two lower-case hexadecimal digits for each byte.
[[nodiscard]] std::string HexEncode(std::string_view bytes);

inline constexpr char kHiddenSecret[] = "(hidden, because it looks like a secret)";
inline constexpr char kMisplacedSecret[] =
    "this is the content of a key file; give a key by its path";

/// Returns true if the text holds the content of a key file or a PEM private key, even in base64.
[[nodiscard]] bool HasKeyContent(std::string_view text);
/// Like HasKeyContent, but also true for a word shaped like a token or key, including any hash.
[[nodiscard]] bool MayBeSecret(std::string_view text);

}  // namespace cairn
