#pragma once
// The callbacks through which a start logs and restarts the process.

#include <functional>
#include <string>

#include "base/common/types.h"
#include "node/start/restart.h"

namespace cairn::start {

struct StartUpCallbacks {
  /// Logs a warning about damage or its repair.
  std::function<void(const std::string& line)> warn;
  /// Is called periodically while blocks are verified.
  std::function<void(Slot done, Slot total)> progress;
  /// Restarts the process (restart.h). Must not return.
  std::function<void(const std::string& reason)> restart = [](const std::string& reason) {
    RestartNow(reason);
  };
  /// Logs the lines of an ordinary start. If null, `warn` is used.
  std::function<void(const std::string& line)> info = nullptr;
  /// Also receives each line that explains why the node is still waiting to join. May be null.
  std::function<void(const std::string& line)> on_waiting = nullptr;
  /// Is called after each failed attempt to join, and may restart the process. May be null.
  std::function<void()> on_retry = nullptr;
};

}  // namespace cairn::start
