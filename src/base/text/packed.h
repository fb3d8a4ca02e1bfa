#pragma once
// Recognizes compressed files and tar files by their first bytes, so that a reader can name the mistake.

#include <cstddef>
#include <string>
#include <string_view>

namespace cairn::text {

/// The number of bytes that suffices to recognize every format.
inline constexpr std::size_t kPackedSignatureBytes = 512;

/// Returns a clause such as "is compressed: unpack it with `xz -dc`". Returns an empty string if the
/// file begins like none of the formats.
[[nodiscard]] std::string AdviceIfPacked(std::string_view start);

}  // namespace cairn::text
