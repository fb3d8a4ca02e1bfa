#pragma once
// `cairn keys`: creates, shows and reloads the keys of nodes and clients (base/keys/key_file.h).

#include <CLI/CLI.hpp>

#include "cli/streams.h"

namespace cairn::cli {

/// Adds the command and its subcommands. The pointers must stay valid until parsing ends.
void AddKeys(CLI::App* parent, GlobalOptions* global, int* exit_code, Streams streams);

}  // namespace cairn::cli
