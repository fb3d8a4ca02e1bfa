#pragma once
// Formats the help as man pages.

#include <map>
#include <string>

#include "cli/help/command_doc.h"

namespace cairn::cli {

/// Returns the pages by file name: cairn.1, and cairn-COMMAND.1 for each top-level command.
[[nodiscard]] std::map<std::string, std::string> ManPages(const CommandDoc& root);

}  // namespace cairn::cli
