#pragma once
// How a mistake in a text is shown: its place, a sentence, the line, and a mark below the place.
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

/// The text without quotes around it, with escapes for what a terminal would obey or hide.
[[nodiscard]] std::string Printable(std::string_view text);
/// Writes invisible characters, unusual spaces and changes of direction as \xNN. Quote keeps them, because
/// listings use it for values, and Persian text or emoji need some of them.
[[nodiscard]] std::string EscapeInvisible(std::string_view text);

/// Like Quote, for a rejected word of the user. Returns kHiddenSecret if the word may be a secret.
[[nodiscard]] std::string QuoteUnlessSecret(std::string_view word, std::size_t limit = 64);

/// `at` is a place in the line, in bytes from 0. Columns count characters, from 1.
[[nodiscard]] std::size_t ColumnOf(std::string_view line, std::size_t at);
/// The two lines below the sentence, each with a newline before it. Of a long line they show the
/// part around the place. Returns an empty string if the line may hold a secret.
[[nodiscard]] std::string Excerpt(std::string_view line, std::size_t at);

/// The whole message. Not for lines that may hold a secret.
[[nodiscard]] std::string Mistake(const Line& line, std::size_t at, const std::string& why);
/// The same for a place in a text whose lines end with LF.
[[nodiscard]] std::string MistakeIn(std::string_view text, std::size_t at, const std::string& why);
/// Adds a clause to the sentence, which is the first line of the message.
[[nodiscard]] Status WithClause(const Status& status, std::string_view clause);

/// A sentence if the text begins with what word processors put in the place of a straight quote or
/// of a space, or with a character without width; else empty.
[[nodiscard]] std::string Lookalike(std::string_view text);
/// Where a word without quotes begins with such a character, or ends with one that can't be seen;
/// npos if it does neither.
[[nodiscard]] std::size_t FindLookalike(std::string_view word);

}  // namespace cairn::text
