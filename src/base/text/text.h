#pragma once
// Keys and values are arbitrary bytes. These functions turn them into text: for people (quoted,
// with escapes that the consoles read back) and for JSON (base64 if they are not UTF-8). Others
// write times, counts and lists for sentences.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>

#include "base/common/types.h"

namespace cairn::text {

/// Well-formed UTF-8 by RFC 3629: no overlong forms, no surrogates, nothing above U+10FFFF.
[[nodiscard]] bool IsUtf8(std::string_view bytes);

/// With the letters of ASCII in lower case.
[[nodiscard]] std::string Lower(std::string_view bytes);

/// RFC 4648, section 4, with padding.
[[nodiscard]] std::string Base64(std::string_view bytes);
/// Nothing if the text is not what Base64 writes for some bytes.
[[nodiscard]] std::optional<std::string> FromBase64(std::string_view text);

/// The bytes in double quotes, with \" \\ \n \r \t and \xNN for everything that is not printable
/// UTF-8. Beyond `limit` bytes the text is cut, and says how many bytes there are.
[[nodiscard]] std::string Quote(std::string_view bytes, std::size_t limit = 64);

/// 16 lower-case hexadecimal digits, because a JSON number can't hold 64 bits.
[[nodiscard]] std::string ClientText(ClientId client);

/// "2024-05-01 12:00:00.000123 UTC" from microseconds since the Unix epoch.
[[nodiscard]] std::string TimeText(Micros wall);

/// "2.5 s".
[[nodiscard]] std::string SecondsText(Micros time);

/// "2.5 ms".
[[nodiscard]] std::string MillisText(Micros time);

/// "1,234,567".
[[nodiscard]] std::string CountText(std::uint64_t count);

/// "512 bytes", "1.5 KiB", "20.0 GiB".
[[nodiscard]] std::string SizeText(std::uint64_t bytes);

/// "1", "1 and 2", "1, 2 and 3".
template <typename Container>
[[nodiscard]] std::string JoinWords(const Container& words, std::string_view last = "and") {
  std::string text;
  std::size_t left = words.size();
  for (const auto& word : words) {
    --left;
    if (!text.empty()) {
      text += left == 0 ? " " + std::string(last) + " " : ", ";
    }
    if constexpr (std::is_arithmetic_v<std::decay_t<decltype(word)>>) {
      text += std::to_string(word);
    } else {
      text += word;
    }
  }
  return text;
}

/// "node 1", "nodes 1 and 2", "nodes 1, 2 and 3".
template <typename Container>
[[nodiscard]] std::string NodesText(const Container& nodes) {
  return (nodes.size() == 1 ? "node " : "nodes ") + JoinWords(nodes);
}

}  // namespace cairn::text
