#pragma once
// Parses numbers that people type.

#include <charconv>
#include <cstdint>
#include <optional>
#include <string_view>

namespace cairn::text {

/// Parses all of `text` as a decimal number of at most `max`. Returns nullopt otherwise.
[[nodiscard]] inline std::optional<std::uint64_t> ParseNumber(std::string_view text,
                                                              std::uint64_t max) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (text.empty() || error != std::errc() || end != text.data() + text.size() || number > max) {
    return std::nullopt;
  }
  return number;
}

}  // namespace cairn::text
