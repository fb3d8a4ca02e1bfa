#pragma once
// `cairn import`: creates the data directories of a new cluster from an export or an etcd snapshot.

#include <CLI/CLI.hpp>

#include "cli/streams.h"

namespace cairn::cli {

void AddImport(CLI::App* parent, int* exit_code, const Streams& streams);

}  // namespace cairn::cli
