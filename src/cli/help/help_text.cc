#include "cli/help/help_text.h"

#include <algorithm>
#include <sstream>

#include "cli/help/verb_table.h"

namespace cairn::cli {
namespace {

constexpr std::size_t kHelpColumns = 80;
/// A longer label gets a line of its own.
constexpr std::size_t kLongestHelpLabel = 22;

/// Appends `text` to `line` and wraps it. Further lines are aligned with the start of `text`.
std::string WrappedBehind(std::string line, const std::string& text) {
  const std::size_t indent = line.size();
  std::string done;
  std::istringstream words(text);
  for (std::string word; words >> word;) {
    if (line.size() > indent && line.size() + 1 + word.size() > kHelpColumns) {
      done += line + "\n";
      line.assign(indent, ' ');
    }
    line += (line.size() > indent ? " " : "") + word;
  }
  return done + line + "\n";
}

std::string HelpRow(const std::string& label, std::size_t width, const std::string& text) {
  const bool fits = label.size() <= width;
  std::string line = fits ? "  " + label : "";
  line.resize(width + 4, ' ');
  return (fits ? "" : "  " + label + "\n") + WrappedBehind(line, text);
}

std::string OptionRows(const char* title, const std::vector<OptionDoc>& options) {
  std::size_t width = 0;
  for (const OptionDoc& option : options) {
    const std::size_t size = option.Label().size();
    width = std::max(width, size <= kLongestHelpLabel ? size : 0);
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

std::string VerbRows(const std::vector<VerbDoc>& verbs, bool with_examples) {
  std::size_t width = 0;
  for (const VerbDoc& verb : verbs) {
    width = std::max(width, verb.name.size());
  }
  std::string rows;
  std::string last_title;
  for (const VerbDoc& verb : verbs) {
    const std::string title = verb.group.empty() ? "Commands" : verb.group;
    rows += title == last_title ? "" : "\n" + title + ":\n";
    last_title = title;
    rows += HelpRow(verb.name, width, verb.summary);
    if (const std::string example = verb.FirstExample(); with_examples && !example.empty()) {
      rows += std::string(width + 6, ' ') + "$ " + example + "\n";
    }
  }
  return rows;
}

}  // namespace

std::string UsageText(const VerbDoc& verb) {
  return "Usage: " + CLI::detail::join(verb.Usages(), "\n       ") + "\n";
}

std::string HelpText(const VerbDoc& verb) {
  const bool is_program = verb.Path().empty();
  std::string text = WrappedBehind("", verb.summary + ".") + "\n" + UsageText(verb);
  if (!verb.aliases.empty()) {
    text += "Alias: " + CLI::detail::join(verb.aliases, ", ") + "\n";
  }
  text += is_program ? CommonCommandRows() : "";
  text += OptionRows("Arguments", verb.arguments) + VerbRows(verb.verbs, !is_program) +
          OptionRows(is_program ? "Common options, before or after the command" : "Options",
                     verb.options);
  std::istringstream notes(verb.notes.empty() ? "" : "\n" + verb.notes);
  for (std::string line; std::getline(notes, line);) {
    text += line.starts_with(' ') ? line + "\n" : WrappedBehind("", line);
  }
  text += verb.examples.empty() ? "" : "\nExamples:\n";
  for (const std::string& example : verb.examples) {
    text += "  $ " + example + "\n";
  }
  if (!verb.verbs.empty()) {
    text += "\n`cairn help " + (is_program ? "" : verb.Path() + " ") +
            "COMMAND` shows the arguments and options of a command.\n";
  }
  return text;
}

}  // namespace cairn::cli
