#pragma once
// The verb `import`.

#include <CLI/CLI.hpp>

#include "cli/streams.h"

namespace cairn::cli {

void AddImport(CLI::App* app, int* exit_code, const Streams& streams);

}  // namespace cairn::cli
