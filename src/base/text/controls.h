#pragma once
// Makes any text safe for a terminal. text.cc defines this, together with Quote.

#include <string>
#include <string_view>

namespace cairn::text {

/// Escapes invalid UTF-8, and each character that would control a terminal or reorder its text.
/// Line feeds and tabs stay, and JSON keeps its meaning.
[[nodiscard]] std::string EscapeControls(std::string_view bytes);

}  // namespace cairn::text
