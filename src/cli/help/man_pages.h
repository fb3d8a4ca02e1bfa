#pragma once
// The help as man pages.

#include <map>
#include <string>

#include "cli/help/verb_doc.h"

namespace cairn::cli {

/// By file name: cairn.1, and cairn-VERB.1 for each verb of the program, with the verbs below it.
[[nodiscard]] std::map<std::string, std::string> ManPages(const VerbDoc& program);

}  // namespace cairn::cli
