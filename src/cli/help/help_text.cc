#include "cli/help/help_text.h"

#include <algorithm>
#include <sstream>

#include "cli/help/command_table.h"

namespace cairn::cli {
namespace {

constexpr std::size_t kHelpColumns = 80;
/// A longer label gets a line of its own.
constexpr std::size_t kMaxHelpLabelWidth = 22;

/// Appends `text` to `line` and wraps it. Further lines are aligned with the start of `text`.
std::string AppendWrapped(std::string line, const std::string& text) {
  const std::size_t indent = line.size();
  std::string wrapped;
  std::istringstream words(text);
  for (std::string word; words >> word;) {
    if (line.size() > indent && line.size() + 1 + word.size() > kHelpColumns) {
      wrapped += line + "\n";
      line.assign(indent, ' ');
    }
    line += (line.size() > indent ? " " : "") + word;
  }
  return wrapped + line + "\n";
}

std::string HelpRow(const std::string& label, std::size_t width, const std::string& text) {
  const bool fits = label.size() <= width;
  std::string line = fits ? "  " + label : "";
  line.resize(width + 4, ' ');
  return (fits ? "" : "  " + label + "\n") + AppendWrapped(line, text);
}

std::string OptionRows(const char* title, const std::vector<OptionDoc>& options) {
  std::size_t width = 0;
  for (const OptionDoc& option : options) {
    const std::size_t size = option.Label().size();
    width = std::max(width, size <= kMaxHelpLabelWidth ? size : 0);
  }
  std::string rows = options.empty() ? "" : std::string("\n") + title + ":\n";
  for (const OptionDoc& option : options) {
    rows += HelpRow(option.Label(), width, option.text);
  }
  return rows;
}

std::string CommonCommandRows() {
  std::size_t width = 0;
  for (const CommonCommand& command : CommonCommands()) {
    width = std::max(width, command.usage.size());
  }
  std::string rows = "\nThe commands that most people need (all others follow):\n";
  for (const CommonCommand& command : CommonCommands()) {
    rows += HelpRow(std::string(command.usage), width, std::string(command.purpose));
  }
  return rows;
}

std::string CommandRows(const std::vector<CommandDoc>& commands, bool with_examples) {
  std::size_t width = 0;
  for (const CommandDoc& command : commands) {
    width = std::max(width, command.name.size());
  }
  std::string rows;
  std::string last_title;
  for (const CommandDoc& command : commands) {
    const std::string title = command.group.empty() ? "Commands" : command.group;
    rows += title == last_title ? "" : "\n" + title + ":\n";
    last_title = title;
    rows += HelpRow(command.name, width, command.summary);
    if (const std::string example = command.FirstExample(); with_examples && !example.empty()) {
      rows += std::string(width + 6, ' ') + "$ " + example + "\n";
    }
  }
  return rows;
}

}  // namespace

std::string UsageText(const CommandDoc& command) {
  return "Usage: " + CLI::detail::join(command.Usages(), "\n       ") + "\n";
}

std::string HelpText(const CommandDoc& command) {
  const bool is_root = command.Path().empty();
  std::string text = AppendWrapped("", command.summary + ".") + "\n" + UsageText(command);
  if (!command.aliases.empty()) {
    text += "Alias: " + CLI::detail::join(command.aliases, ", ") + "\n";
  }
  text += is_root ? CommonCommandRows() : "";
  text += OptionRows("Arguments", command.arguments) + CommandRows(command.subcommands, !is_root) +
          OptionRows(is_root ? "Common options, before or after the command" : "Options",
                     command.options);
  std::istringstream notes(command.notes.empty() ? "" : "\n" + command.notes);
  for (std::string line; std::getline(notes, line);) {
    text += line.starts_with(' ') ? line + "\n" : AppendWrapped("", line);
  }
  text += command.examples.empty() ? "" : "\nExamples:\n";
  for (const std::string& example : command.examples) {
    text += "  $ " + example + "\n";
  }
  if (!command.subcommands.empty()) {
    text += "\n`cairn help " + (is_root ? "" : command.Path() + " ") +
            "COMMAND` shows the arguments and options of a command.\n";
  }
  return text;
}

}  // namespace cairn::cli
