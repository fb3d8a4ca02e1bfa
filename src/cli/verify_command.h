#pragma once
// `cairn verify` chooses the verifier for a proof, a backup, a data directory or a running cluster.

#include <CLI/CLI.hpp>

#include "cli/streams.h"

namespace cairn::cli {

/// Adds the command. The pointers must stay valid until parsing ends.
void AddVerify(CLI::App* app, GlobalOptions* global, int* exit_code, const Streams& streams);

}  // namespace cairn::cli
