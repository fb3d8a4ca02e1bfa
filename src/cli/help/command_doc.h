#pragma once
// Describes the commands and their options in the user's terms, derived from the parser's
// definitions. It is the one source of the help, man pages, shell completion and usage errors.

#include <CLI/CLI.hpp>
#include <string>
#include <string_view>
#include <vector>

namespace cairn::cli {

/// An option or a positional argument.
struct OptionDoc {
  enum class Kind { kOther, kFile, kDirectory, kTime, kNumber, kList };

  std::vector<std::string> names;  ///< Such as "-o" and "--out"; empty for an argument.
  std::string value;               ///< Such as "FILE" or "text|json"; empty for a flag.
  std::vector<std::string> choices;
  std::string text;
  Kind kind = Kind::kOther;
  bool required = false;
  bool repeats = false;

  /// Returns a label such as "-o, --out FILE" or "KEY".
  [[nodiscard]] std::string Label() const;
};

/// A command, or the root, which is `cairn` itself.
struct CommandDoc {
  std::string name;       ///< "grant"
  std::string full_name;  ///< "cairn lease grant"
  std::string group;      ///< The heading in the help; set only for top-level commands.
  std::string summary;
  std::string notes;  ///< One paragraph per line. Indented lines are not wrapped.
  std::vector<std::string> aliases;
  std::vector<std::string> examples;
  std::vector<OptionDoc> arguments;
  std::vector<OptionDoc> options;
  std::vector<CommandDoc> subcommands;
  bool needs_subcommand = false;  ///< The command does nothing by itself.

  /// Returns the subcommand with this name or alias, or null.
  [[nodiscard]] const CommandDoc* FindSubcommand(std::string_view word) const;
  /// Returns the option with this name, which includes the dashes, or null.
  [[nodiscard]] const OptionDoc* FindOption(std::string_view word) const;
  /// Returns the name without "cairn", such as "lease grant"; empty for the root.
  [[nodiscard]] std::string Path() const;
  /// Returns the forms of the command line, such as "cairn put KEY VALUE [OPTIONS]".
  [[nodiscard]] std::vector<std::string> Usages() const;
  /// Returns the first example of this command, else of its first subcommand, else "".
  [[nodiscard]] std::string FirstExample() const;
};

/// Returns the subcommand with this name or alias, or null.
[[nodiscard]] const CLI::App* FindCommand(const CLI::App& parent, const std::string& word);

[[nodiscard]] OptionDoc DescribeOption(const CLI::Option& option);
/// Returns the root with all commands, ordered by group. The root lists the common options.
[[nodiscard]] CommandDoc DescribeApp(const CLI::App& app);

}  // namespace cairn::cli
