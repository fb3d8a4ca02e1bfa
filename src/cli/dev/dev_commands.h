#pragma once
// Defines the command `dev`, and its subcommands that control a running `cairn dev`.

#include <CLI/CLI.hpp>

#include "cli/common/streams.h"

namespace cairn::cli {

void AddDev(CLI::App* app, int* exit_code, const Streams& streams);

}  // namespace cairn::cli
