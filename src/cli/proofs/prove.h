#pragma once
// `cairn prove`: checks and shows proof files (chain/proof.h) without a cluster.

#include <CLI/CLI.hpp>

#include "cli/streams.h"

namespace cairn::cli {

/// The pointer must stay valid until the parsing ends.
void AddProve(CLI::App* app, int* exit_code, const Streams& streams);

}  // namespace cairn::cli
