#pragma once
// Bytes of strangers for a sentence: control characters would write into a log or obey a terminal.

#include <string>
#include <string_view>

namespace cairn {

/// The first `most` bytes, with '?' for each byte of a control character (those of UTF-8's second block,
/// U+0080 to U+009F, too).
[[nodiscard]] std::string Printable(std::string_view bytes, std::size_t most = 64);

}  // namespace cairn
