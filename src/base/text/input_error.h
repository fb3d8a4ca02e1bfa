#pragma once
// Formats errors in user input with the position, the reason, the line and a caret:
//
//   line 3, column 14: put takes a key and a value; …
//       put city New York
//                    ^

#include <cstddef>
#include <string>
#include <string_view>

#include "base/common/status.h"
#include "base/text/lines.h"

namespace cairn::text {

/// Escapes the characters that a terminal would interpret or hide. Adds no quotes.
[[nodiscard]] std::string EscapeForTerminal(std::string_view text);
/// Escapes invisible characters, unusual spaces and direction marks as \xNN. Quote keeps them,
/// because listings use it for values, and Persian text and emoji need some of them.
[[nodiscard]] std::string EscapeInvisible(std::string_view text);

/// Like Quote, for rejected user input. Returns kHiddenSecret if the word may be a secret.
[[nodiscard]] std::string QuoteUnlessSecret(std::string_view word, std::size_t limit = 64);

/// Converts a 0-based byte offset in the line to a 1-based column in characters.
[[nodiscard]] std::size_t ColumnOf(std::string_view line, std::size_t offset);
/// Returns the line and a caret below `offset`, each preceded by a newline. Clips a long line
/// around `offset`. Returns an empty string if the line may hold a secret.
[[nodiscard]] std::string FormatExcerpt(std::string_view line, std::size_t offset);

/// Returns the whole message as shown above. Do not use it for lines that may hold a secret.
[[nodiscard]] std::string FormatLineError(const Line& line, std::size_t offset,
                                          const std::string& reason);
/// Like FormatLineError, for an offset into a text whose lines end with LF.
[[nodiscard]] std::string FormatTextError(std::string_view text, std::size_t offset,
                                          const std::string& reason);
/// Appends "; clause" to the first line of the message, ahead of any excerpt.
[[nodiscard]] Status AppendClause(const Status& status, std::string_view clause);

/// Returns advice if the text starts with a curly quote, a no-break space or a zero-width
/// character, as inserted by word processors. Otherwise returns an empty string.
[[nodiscard]] std::string DescribeLookalike(std::string_view text);
/// Returns the offset of a lookalike (see DescribeLookalike) that starts an unquoted word, or of an
/// invisible lookalike that ends it. Returns npos if there is neither.
[[nodiscard]] std::size_t FindLookalike(std::string_view word);

}  // namespace cairn::text
