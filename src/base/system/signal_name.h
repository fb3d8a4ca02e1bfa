#pragma once
// Names of signals, for messages. glibc has sigabbrev_np only from version 2.32.

#include <optional>
#include <string>

namespace cairn::system {

/// Returns a name such as "SIGTERM", or nothing for a real-time signal or an invalid number.
[[nodiscard]] std::optional<std::string> SignalName(int number);

}  // namespace cairn::system
