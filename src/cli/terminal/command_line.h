#pragma once
// Parses a line of a console into a command name and its arguments. Two forms are equivalent:
//
//   Operation(put, my key, "a, b")     separated by commas; spaces around arguments are ignored
//   put "my key" "a, b"                separated by spaces
//
// - An argument may be enclosed in double or single quotes. Inside them, \" \' \\ \n \r \t \0 and
//   \xNN are escapes; elsewhere backslashes and quotes are ordinary characters.
// - An argument that begins with { or [ ends at the matching bracket, so JSON needs no quotes.
// - In the first form, the line's last parenthesis closes the list. A space may precede the opening
//   parenthesis, except after put, get and del, whose keys may begin with a parenthesis.
// - All bytes are allowed; UTF-8 needs no quotes. An unquoted argument is rejected only if it
//   starts with a curly quote, or starts or ends with an invisible character.
// - A line that begins with # is a comment.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::terminal {

struct CommandLine {
  std::string name;  ///< As typed; empty if the line is empty or a comment.
  std::vector<std::string> arguments;
  std::vector<std::size_t> offsets;  ///< Where each argument begins in the line.

  /// Returns true if `name` equals `candidate`, ignoring case.
  [[nodiscard]] bool Is(std::string_view candidate) const;
};

/// Returns kUsage if the line is malformed, and then stores the position in `error_offset`.
[[nodiscard]] Result<CommandLine> ParseCommandLine(std::string_view line,
                                                   std::size_t* error_offset = nullptr);
/// Like ParseCommandLine, for space-separated arguments without a command name.
[[nodiscard]] Result<CommandLine> ParseArguments(std::string_view line, std::size_t* error_offset);

/// Parses node ids such as "2" or "P2". An argument may hold several ids, separated by commas or
/// spaces. Returns kUsage if an id is invalid.
[[nodiscard]] Result<std::vector<NodeId>> ParseNodeIds(const std::vector<std::string>& arguments);

[[nodiscard]] bool EqualsIgnoreCase(std::string_view a, std::string_view b);

/// How TAB completes the beginning of a line.
struct Completion {
  std::string text;                  ///< The replacement: the longest common prefix of all matches.
  std::vector<std::string> choices;  ///< The matching commands, if there are several.
};

/// Completes `start`, ignoring case. If no command begins with it, `text` is `start`.
[[nodiscard]] Completion Complete(const std::string& start,
                                  const std::vector<std::string>& commands);

}  // namespace cairn::terminal
