#pragma once
// The arguments and options that are paths.

#include <CLI/CLI.hpp>

namespace cairn::cli {

/// Has a leading tilde read as the home folder (system/home.h) in all that the help of `app` and of its
/// verbs shows as FILE or DIR, by name or by type.
void ExpandHomeInPaths(CLI::App* app);

}  // namespace cairn::cli
