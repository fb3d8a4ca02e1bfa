#pragma once
// What the help knows of the verbs beyond their definitions: their groups, their examples, and the other
// words that people try for them. A new verb needs a place in a group, and an example.

#include <span>
#include <string_view>

namespace cairn::cli {

struct VerbGroup {
  std::string_view title;
  std::string_view verbs;  ///< In the order of the help, with spaces between them.
};
[[nodiscard]] std::span<const VerbGroup> VerbGroups();

/// Lines for a shell. Each belongs to the verb that it runs; a verb's first one stands in the overview.
[[nodiscard]] std::span<const std::string_view> VerbExamples();

struct VerbSynonym {
  std::string_view word;
  std::string_view verb;  ///< "del", "member remove"
};
/// Returns words of other tools, for which the error suggests a command.
[[nodiscard]] std::span<const VerbSynonym> VerbSynonyms();

struct CommonCommand {
  std::string_view usage;
  std::string_view purpose;
};
/// Returns the commands that most people need. The program's help lists them first.
[[nodiscard]] std::span<const CommonCommand> CommonCommands();

}  // namespace cairn::cli
