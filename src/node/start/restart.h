#pragma once
// A node restarts itself when its next start can handle a problem that this process can't, such as
// a damaged file or a discarded ledger. A new process image with the same arguments replaces this
// one without any cleanup, as in a crash, because crash recovery is the best-tested path.

#include <string>

namespace cairn::start {

/// Logs `message` and executes the binary again; no destructor runs. Exits with code 6 instead if
/// that fails, or after five restarts within a minute, which prevents a crash loop.
[[noreturn]] void RestartNow(const std::string& message);
/// Like RestartNow, but does not count toward the limit. Use it for a new base, a requested
/// wipe or a corrected cluster file.
[[noreturn]] void RestartAfterProgress(const std::string& message);

}  // namespace cairn::start
