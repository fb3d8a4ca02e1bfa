#pragma once
// Makes every option and argument mean what was typed. The parser applies these rules to all
// commands, so a command needs no checks of its own for them.
//
// No value may be empty, unless its option allows that. The option's type name selects the other
// rules (help/command_doc.cc): a number is decimal, a list has no empty item, a FILE or DIR may
// begin with ~/, and a TIME may be a duration, which the command gets as seconds.

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

namespace cairn::cli {

/// Declares that an empty value means something, as it does for the value of a key.
CLI::Option* AllowEmpty(CLI::Option* option);

/// Converts a duration or a decimal number to seconds in place. Returns an error or "".
[[nodiscard]] std::string DurationToSeconds(std::string& word);

/// Adds the rules to `app` and all its commands, and returns the words for CLI11 to parse. Throws
/// CLI::ValidationError for a word or a variable that CLI11 would misread before any rule sees it.
[[nodiscard]] std::vector<std::string> ApplyOptionRules(CLI::App* app,
                                                        const std::vector<std::string>& args);

}  // namespace cairn::cli
