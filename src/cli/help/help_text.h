#pragma once
// The help as a terminal shows it.

#include <string>

#include "cli/help/verb_doc.h"

namespace cairn::cli {

/// The help of a verb or of the program, wrapped at 80 columns. Examples are not wrapped.
[[nodiscard]] std::string HelpText(const VerbDoc& verb);
/// "Usage: cairn put KEY VALUE [OPTIONS]", one line for each form.
[[nodiscard]] std::string UsageText(const VerbDoc& verb);

}  // namespace cairn::cli
