#pragma once
// The verbs below `cairn head` that need no cluster: they compare heads that were kept, and exchange
// them with witnesses.

#include <CLI/CLI.hpp>

#include "cli/streams.h"

namespace cairn::cli {

/// `head`: the verb that gets them. The pointers must stay valid until the parsing ends.
void AddKeptHeads(CLI::App* head, int* exit_code, const Streams& streams);

}  // namespace cairn::cli
