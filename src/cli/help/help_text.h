#pragma once
// Formats the help for a terminal.

#include <string>

#include "cli/help/command_doc.h"

namespace cairn::cli {

/// Returns the help of a command or of the root, wrapped at 80 columns except for the examples.
[[nodiscard]] std::string HelpText(const CommandDoc& command);
/// Returns "Usage: cairn put KEY VALUE [OPTIONS]", with one line for each form.
[[nodiscard]] std::string UsageText(const CommandDoc& command);

}  // namespace cairn::cli
