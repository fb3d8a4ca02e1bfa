#pragma once
// Explains why a command line is invalid. It relies on the type of CLI11's error and on the
// parser's state, never on the error's text, which differs between releases of CLI11.

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "cli/common/streams.h"
#include "cli/help/command_doc.h"

namespace cairn::cli {

/// Prints the help or the version if requested, and otherwise the error, as JSON with --json.
/// `args` is `typed` in the order that the parser received. Returns the exit code.
[[nodiscard]] int ReportParseError(const CLI::App& app, const CLI::ParseError& error,
                                   const std::vector<std::string>& typed,
                                   const std::vector<std::string>& args, const Streams& streams);

/// Returns the error message for an unknown subcommand of `parent`, with a suggestion if any fits.
[[nodiscard]] std::string UnknownCommandMessage(const CommandDoc& parent, const std::string& word);

}  // namespace cairn::cli
