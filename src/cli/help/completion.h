#pragma once
// Generates the shell scripts that complete commands, options and option values.

#include <string>

#include "cli/help/command_doc.h"

namespace cairn::cli {

/// Returns a script to be sourced. It does not need the bash-completion package.
[[nodiscard]] std::string BashCompletion(const CommandDoc& root);
/// Returns a script to be sourced after compinit, or saved as _cairn in a directory of $fpath.
[[nodiscard]] std::string ZshCompletion(const CommandDoc& root);

}  // namespace cairn::cli
