#pragma once
// `cairn keys`: makes and shows the keys of nodes and clients (base/keys/key_file.h).

#include <CLI/CLI.hpp>

#include "cli/streams.h"

namespace cairn::cli {

/// The pointers must stay valid until the parsing ends.
void AddKeys(CLI::App* app, GlobalOptions* global, int* exit_code, Streams streams);

}  // namespace cairn::cli
