#pragma once
// Wraps toml++ to work around two wrong assumptions that it makes about its input.

#include <string>
#include <string_view>

#include "base/common/status.h"

// toml++ asserts on a table name with an invalid first character before it reports that error.
#define TOML_ASSERT(condition) static_assert(true)

#include <toml++/toml.h>

namespace cairn::config {

/// Parses TOML text (see base/text/lines.h). Returns kUsage with `path` and the offending line on
/// error. Use this instead of toml::parse, whose whitespace test has undefined behaviour for some
/// non-ASCII characters.
[[nodiscard]] Result<toml::table> ParseToml(const std::string& bytes, const std::string& path);

/// Returns the byte offset of a column in its line. toml++ counts columns in characters, from 1.
[[nodiscard]] std::size_t OffsetOfColumn(std::string_view line, std::size_t column);

/// Like MayBeSecret, but also true for a URL with credentials.
[[nodiscard]] bool MayHoldSecret(std::string_view text);

/// Returns the given line of the file with a caret at `column`, to append to an error message.
/// Returns an empty string for line 0, or if the line may hold a secret.
[[nodiscard]] std::string FileExcerpt(const std::string& bytes, std::size_t line,
                                      std::size_t column);

}  // namespace cairn::config
