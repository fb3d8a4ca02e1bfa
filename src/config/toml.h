#pragma once
// toml++, guarded against two claims about its input that are wrong.

#include <string>
#include <string_view>

#include "base/common/status.h"

// It asserts what its next lines report as an error: a table's name that starts with a wrong character.
#define TOML_ASSERT(condition) static_assert(true)

#include <toml++/toml.h>

namespace cairn::config {

/// Usage if the bytes are no text (base/text/lines.h) in TOML; the message names `path` and shows the line.
/// Use this and not toml::parse,
/// whose behaviour is undefined when it asks of some letters beyond ASCII whether they are space.
[[nodiscard]] Result<toml::table> ParseToml(const std::string& bytes, const std::string& path);

/// Returns the byte offset of a column in its line. toml++ counts columns in characters, from 1.
[[nodiscard]] std::size_t OffsetOfColumn(std::string_view line, std::size_t column);

/// Like MayBeSecret, and also true for a URL with a user and a password.
[[nodiscard]] bool MayHoldSecret(std::string_view text);

/// For the end of a message: this line of the file, with a mark at the column. Empty for line 0, and for
/// a line that may hold a secret.
[[nodiscard]] std::string ExcerptOf(const std::string& bytes, std::size_t line, std::size_t column);

}  // namespace cairn::config
