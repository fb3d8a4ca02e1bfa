#pragma once
// `cairn restore FILE… --out DIR`: creates the data directories of a whole cluster from a backup
// (cli/offline/new_cluster.h). It needs no running node and changes no existing file.

#include <CLI/CLI.hpp>
#include <optional>

#include "base/common/types.h"
#include "cli/streams.h"

namespace cairn::cli {

void AddRestore(CLI::App* parent, int* exit_code, const Streams& streams);
/// Adds the option --bump-revision, which `restore` and `recover` share.
void AddBumpRevision(CLI::App* app, std::optional<Revision>* bump);

}  // namespace cairn::cli
