#pragma once
// `cairn keys reload`: makes all members reload their cluster files, and compares the clients that they admit.

#include "cli/invocation.h"

namespace cairn::cli {

/// Returns the exit code of a node that failed, or else 6 if the nodes differ from each other. A difference
/// from the caller's file alone is a warning, because that file need not list the clients.
int ReloadKeys(const Invocation& command);

}  // namespace cairn::cli
