#pragma once
// A node restarts itself when its next start can handle a problem that this process can't: a
// damaged file was found, or the node has forgotten. It exits as in a crash, because that path is
// tested most. A fresh process with the same arguments replaces this one.

#include <string>

namespace cairn::start {

/// Writes the sentence to standard error and begins this program again; no destructor runs. After
/// several restarts within a minute, or if it can't restart, it ends with exit code 6 instead, so
/// that a node does not crash in a loop.
[[noreturn]] void RestartNow(const std::string& sentence);
/// Like RestartNow, for a new base or a corrected cluster file. That is progress, so it does not count as a crash.
[[noreturn]] void RestartAfterProgress(const std::string& sentence);

}  // namespace cairn::start
