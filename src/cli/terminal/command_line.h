#pragma once
// Parses a line that a person or a script gives to a console: a word and its arguments. Two forms
// mean the same:
//
//   Operation(put, my key, "a, b")     between commas; spaces around arguments are ignored
//   put "my key" "a, b"                between spaces
//
// An argument that begins with a double or single quote ends with the same one. Between them the
// escapes \" \' \\ \n \r \t \0 and \xNN have their usual meaning; elsewhere backslashes and quotes
// are ordinary characters. An argument that begins with { or [ ends with the matching bracket, so
// that JSON needs no quotes around it. In the first form the last parenthesis of the line closes
// the list. A space before the opening parenthesis is allowed, but not after put, get and del,
// whose arguments may begin with one. All bytes are allowed: UTF-8 needs no quotes. Only an
// argument that begins with a curly quote, or has an invisible character at one end, is refused
// without them (base/text/mistake.h). A line that begins with # is a comment.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::terminal {

struct CommandLine {
  std::string word;  ///< As typed; empty if the line is empty or a comment.
  std::vector<std::string> arguments;
  std::vector<std::size_t> places;  ///< Where in the line each argument begins.

  /// True if `word` is `name`. Upper and lower case count as equal.
  [[nodiscard]] bool Is(std::string_view name) const;
};

/// Usage, with a sentence that says what is wrong with the line, and the place in `wrong_at`.
[[nodiscard]] Result<CommandLine> ParseCommandLine(std::string_view line,
                                                   std::size_t* wrong_at = nullptr);
/// The same for arguments between spaces, without a word before them.
[[nodiscard]] Result<CommandLine> ParseWords(std::string_view line, std::size_t* wrong_at);

/// Reads all of `text` as a decimal number up to `last`; nothing if it is not one.
[[nodiscard]] std::optional<std::uint64_t> ParseNumber(std::string_view text, std::uint64_t last);

/// Reads every argument as one or more node ids, "2" or "P2", with or without commas between them.
/// Usage if one is not a node id.
[[nodiscard]] Result<std::vector<NodeId>> ParseNodeIds(const std::vector<std::string>& arguments);

[[nodiscard]] bool SameWord(std::string_view a, std::string_view b);

}  // namespace cairn::terminal
