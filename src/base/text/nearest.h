#pragma once
// "Did you mean …?": finds the known word that is nearest to a mistyped one, for messages about
// unknown keys of a file and unknown commands of a console.

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace cairn::text {

/// The number of insertions, deletions, replacements and swaps of neighbours that turn one word
/// into the other. Upper and lower case count as equal.
[[nodiscard]] std::size_t EditDistance(std::string_view a, std::string_view b);

/// The known word with the smallest distance to `word` (the first of several), or an empty string
/// if even that one is too far away to be what the user meant.
[[nodiscard]] std::string Nearest(std::string_view word, const std::vector<std::string>& known);

/// "did you mean status? ", to be followed by more text; an empty string if no known word is near.
[[nodiscard]] std::string DidYouMean(std::string_view word, const std::vector<std::string>& known);

}  // namespace cairn::text
