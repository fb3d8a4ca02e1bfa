#pragma once
// Puts a command line into the order that the parser reads: the verb first.

#include <string>
#include <vector>

#include "cli/help/verb_doc.h"

namespace cairn::cli {

/// `words`, without the program's name, with the options that stand before the verb moved behind it, and
/// with an alias replaced by the name of its verb. An unknown word in the verb's place counts as the verb.
[[nodiscard]] std::vector<std::string> VerbFirst(const VerbDoc& program,
                                                 const std::vector<std::string>& words);

}  // namespace cairn::cli
