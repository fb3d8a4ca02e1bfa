#pragma once
// The callbacks by which a start logs, and restarts the process.

#include <functional>
#include <string>

#include "base/common/types.h"
#include "node/start/restart.h"

namespace cairn::start {

/// `say` receives the lines about damage and its repair, which are warnings. `progress` (done, all) is called now and then while
/// blocks are verified.
struct StartUpTalk {
  std::function<void(const std::string& line)> say;
  std::function<void(Slot done, Slot all)> progress;
  /// Begins this program again; the sentence gives the reason (restart.h). Must not return.
  std::function<void(const std::string& why)> restart = [](const std::string& why) {
    RestartNow(why);
  };
  /// Receives the lines of an ordinary start. Null: `say` does.
  std::function<void(const std::string& line)> inform = nullptr;
  /// Also receives each line that says why the node still waits to join. May be null.
  std::function<void(const std::string& line)> waits = nullptr;
  /// Called after each failed try to join. It may restart the process. May be null.
  std::function<void()> between_tries = nullptr;
};

}  // namespace cairn::start
