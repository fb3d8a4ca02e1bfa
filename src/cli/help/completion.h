#pragma once
// The scripts with which shells complete verbs, options and their values.

#include <string>

#include "cli/help/verb_doc.h"

namespace cairn::cli {

/// To be sourced. It does not need the package bash-completion.
[[nodiscard]] std::string BashCompletion(const VerbDoc& program);
/// To be sourced after compinit, or saved as _cairn in a directory of $fpath.
[[nodiscard]] std::string ZshCompletion(const VerbDoc& program);

}  // namespace cairn::cli
