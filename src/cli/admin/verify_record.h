#pragma once
// `cairn verify RECORD`: compares the writes that `cairn bench --record` has noted with the cluster,
// and with the state of each node.

#include <string>

#include "cli/common/command.h"

namespace cairn::cli {

/// Prints the verdict, and returns the exit code: 6 if a write is lost or wrong, 3 if the record has
/// no acknowledged write, 4 if the cluster can't be read, and 8 if a node could not be compared.
int RunVerifyRecord(const Context& context, const std::string& path);

}  // namespace cairn::cli
