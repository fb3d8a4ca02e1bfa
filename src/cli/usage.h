#pragma once
// Explains to a person why the command line is invalid. The parser's own messages are never shown.

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "cli/help/verb_doc.h"
#include "cli/streams.h"

namespace cairn::cli {

/// Handles `error`, which was thrown when `typed` (without the program's name) was parsed in the
/// order of VerbFirst. Prints the help or the version if that was requested, else the error; as JSON
/// if --json is among the words. Returns the exit code.
[[nodiscard]] int SayParseError(const CLI::App& app, const CLI::ParseError& error,
                                const std::vector<std::string>& typed, const Streams& streams);

/// The error for `word`, which is none of the verbs of `parent`, with the verb that may be meant.
[[nodiscard]] std::string NoSuchVerb(const VerbDoc& parent, const std::string& word);

}  // namespace cairn::cli
