#pragma once
// Handles the signals of a node's process, during its startup and afterwards.

#include <thread>
#include <utility>

#include "cli/server/log.h"
#include "cli/server/service_manager.h"

namespace cairn::cli {

/// Delivers signals through a descriptor, and blocks them in all threads that start later, so that
/// no catchable signal except a crash ends the server without a log line.
class Signals {
 public:
  Signals();

  /// Returns a descriptor that is readable while a signal is pending.
  [[nodiscard]] int fd() const { return fd_; }
  /// Handles the pending signals. Returns true if the server must stop.
  [[nodiscard]] bool TakeStop();
  /// Returns true if TakeStop has seen a SIGHUP since the last call.
  [[nodiscard]] bool TakeReload() { return std::exchange(reload_, false); }

 private:
  int fd_;
  bool reload_ = false;
  LogFiles files_;
};

/// Handles signals on its own thread while the node starts. Exiting at once is safe, because
/// startup tolerates kill -9 at any point. Also pings the watchdog: startup may salvage a ledger or
/// wait for other nodes, so no time limit would be right.
class StartupSignalHandler {
 public:
  StartupSignalHandler(Signals& signals, ServiceManager* manager);
  ~StartupSignalHandler();
  StartupSignalHandler(const StartupSignalHandler&) = delete;
  StartupSignalHandler& operator=(const StartupSignalHandler&) = delete;

 private:
  int done_fd_;
  std::thread thread_;
};

}  // namespace cairn::cli
