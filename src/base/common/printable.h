#pragma once
// Makes untrusted input safe to print: replaces control characters, and recognizes misplaced secrets.

#include <string>
#include <string_view>

namespace cairn {

/// The first `most` bytes, with '?' for each byte of a control character (those of UTF-8's second block,
/// U+0080 to U+009F, too).
[[nodiscard]] std::string Printable(std::string_view bytes, std::size_t most = 64);

/// Returns two lower-case hexadecimal digits for each byte.
[[nodiscard]] std::string HexOf(std::string_view bytes);

inline constexpr char kHiddenSecret[] = "(hidden, because it looks like a secret)";
inline constexpr char kMisplacedSecret[] =
    "this is the content of a key file; give a key by its path";

/// Returns true if the text has the content of a key file or a private key in PEM, even in base64.
[[nodiscard]] bool HasKeyContent(std::string_view text);
/// Also returns true if a word has the shape of a token or of one key, as hashes and public keys do too.
[[nodiscard]] bool MayBeSecret(std::string_view text);

}  // namespace cairn
