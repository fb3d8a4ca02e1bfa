#pragma once
// Lists what the help needs beyond the parser's definitions: the groups, examples and synonyms of
// the commands. Every new command needs a group and an example.

#include <span>
#include <string_view>

namespace cairn::cli {

struct CommandGroup {
  std::string_view title;
  std::string_view commands;  ///< Separated by spaces, in the order of the help.
};
[[nodiscard]] std::span<const CommandGroup> CommandGroups();

/// Returns shell lines. Each belongs to the command that it runs; overviews show a command's first.
[[nodiscard]] std::span<const std::string_view> CommandExamples();

struct CommandSynonym {
  std::string_view word;
  std::string_view command;  ///< Such as "del" or "member remove".
};
/// Returns the command names of other tools, for which the usage error suggests cairn's command.
[[nodiscard]] std::span<const CommandSynonym> CommandSynonyms();

struct CommonCommand {
  std::string_view usage;
  std::string_view purpose;
};
/// Returns the commands that most people need. `cairn help` lists them first.
[[nodiscard]] std::span<const CommonCommand> CommonCommands();

}  // namespace cairn::cli
