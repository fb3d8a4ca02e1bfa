#pragma once
// The arguments and options that are paths.

#include <CLI/CLI.hpp>
#include <iosfwd>

namespace cairn::cli {

/// Has a leading tilde read as the home folder (base/system/home.h) in all that the help of `app` and of its
/// verbs shows as FILE or DIR, by name or by type. Also makes the parser refuse the content of a key file
/// wherever it is not data, because messages would repeat it.
void ExpandHomeInPaths(CLI::App* app);

/// Makes the parser print a warning when it takes a word such as `status` for a path that does not exist.
/// Call this after all commands are added. `err` must stay valid until the parsing ends.
void WarnOfCommandsAsPaths(CLI::App* app, std::ostream* err);

}  // namespace cairn::cli
