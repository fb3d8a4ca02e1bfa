#pragma once
// `cairn init`: writes the cluster file and the keys of a new cluster.

#include <CLI/CLI.hpp>

#include "cli/streams.h"

namespace cairn::cli {

void AddInit(CLI::App* parent, int* exit_code, const Streams& streams);

}  // namespace cairn::cli
