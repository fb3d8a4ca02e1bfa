#pragma once
// The verbs and their options in the user's terms, read from the parser's definitions. The help, the man
// pages, the completion and the usage errors are all made from this.

#include <CLI/CLI.hpp>
#include <string>
#include <string_view>
#include <vector>

namespace cairn::cli {

/// An option, or an argument that is known by its position.
struct OptionDoc {
  enum class Kind { kOther, kFile, kDirectory, kTime };

  std::vector<std::string> names;  ///< "-o", "--out"; none for an argument.
  std::string value;               ///< "FILE", "text|json"; empty for a flag.
  std::vector<std::string> choices;
  std::string text;
  Kind kind = Kind::kOther;
  bool required = false;
  bool repeats = false;

  /// "-o, --out FILE", "KEY".
  [[nodiscard]] std::string Label() const;
};

/// A verb, or the program itself.
struct VerbDoc {
  std::string name;     ///< "grant"
  std::string command;  ///< "cairn lease grant"
  std::string group;    ///< Of the program's own verbs only.
  std::string summary;
  std::string notes;  ///< One paragraph a line. Lines that begin with a space are not wrapped.
  std::vector<std::string> aliases;
  std::vector<std::string> examples;
  std::vector<OptionDoc> arguments;
  std::vector<OptionDoc> options;
  std::vector<VerbDoc> verbs;
  bool needs_verb = false;  ///< It does nothing without one of `verbs`.

  /// By name or alias. Null if there is none.
  [[nodiscard]] const VerbDoc* FindVerb(std::string_view word) const;
  /// By one of its names, with the dashes. Null if there is none.
  [[nodiscard]] const OptionDoc* FindOption(std::string_view word) const;
  /// "lease grant"; empty for the program.
  [[nodiscard]] std::string Path() const;
  /// The forms of the command line: "cairn put KEY VALUE [OPTIONS]".
  [[nodiscard]] std::vector<std::string> Usages() const;
  /// Its first example, or else that of its first verb; empty if there is none.
  [[nodiscard]] std::string FirstExample() const;
};

[[nodiscard]] OptionDoc DescribeOption(const CLI::Option& option);
/// The program with all its verbs, in the order of their groups. Its options are those that most verbs share.
[[nodiscard]] VerbDoc DescribeProgram(const CLI::App& app);

}  // namespace cairn::cli
