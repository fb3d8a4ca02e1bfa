#pragma once
// Explains why a command line is invalid. Decides by the type of CLI11's error and by the parser's state, and
// never by the error's text, which differs between releases of CLI11.

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "cli/help/verb_doc.h"
#include "cli/streams.h"

namespace cairn::cli {

/// Prints the help or the version if that was requested. Otherwise prints the error, as JSON if --json is among
/// the words. `words` is `typed` in the order that the parser got. Returns the exit code.
[[nodiscard]] int ReportParseError(const CLI::App& app, const CLI::ParseError& error,
                                   const std::vector<std::string>& typed,
                                   const std::vector<std::string>& words, const Streams& streams);

/// Returns the subcommand with this name or alias, or null.
[[nodiscard]] const CLI::App* FindCommand(const CLI::App& parent, const std::string& word);

/// Returns the error for a word that is no subcommand of `parent`, with the subcommand that may be meant.
[[nodiscard]] std::string NoSuchVerb(const VerbDoc& parent, const std::string& word);

}  // namespace cairn::cli
