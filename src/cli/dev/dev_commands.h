#pragma once
// The verb `dev`, and the verbs below it that give orders to a running one.

#include <CLI/CLI.hpp>

#include "cli/streams.h"

namespace cairn::cli {

void AddDev(CLI::App* app, int* exit_code, const Streams& streams);

}  // namespace cairn::cli
