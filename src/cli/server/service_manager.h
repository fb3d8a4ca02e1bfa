#pragma once
// Reports the node's state to systemd by the sd_notify(3) protocol: datagrams of NAME=value lines,
// sent to $NOTIFY_SOCKET. Nothing is sent if that variable is unset. Readiness means the same as
// for /readyz (api/readiness.h).

#include <functional>
#include <string>

#include "api/status_report.h"
#include "base/common/types.h"

namespace cairn::cli {

class ServiceManager {
 public:
  /// Reads $NOTIFY_SOCKET, $WATCHDOG_USEC, $WATCHDOG_PID and $CAIRN_RELOAD_ANSWER.
  ServiceManager();
  ~ServiceManager();
  ServiceManager(const ServiceManager&) = delete;
  ServiceManager& operator=(const ServiceManager&) = delete;

  /// Pings the watchdog if a ping is due. During startup, another thread may call this concurrently
  /// with NotifyWaiting.
  void PingWatchdog();
  /// Returns the poll(2) timeout between calls of PingWatchdog, or -1 if there is no watchdog.
  [[nodiscard]] int poll_timeout_ms() const;
  /// Pings the watchdog and reports readiness, from the node's event loop. Calls `report` at most
  /// once a second.
  void NotifyServing(const std::function<api::StatusReport()>& report);
  /// Reports that startup is waiting for other nodes or for an operator.
  void NotifyWaiting(const std::string& reason) const;
  /// Reports the result of a SIGHUP. The protocol can't express a failed reload, so the unit's
  /// ExecReload waits for "ok" or "failed" in the file that $CAIRN_RELOAD_ANSWER names.
  void NotifyReloaded(bool ok) const;
  void NotifyStopping() const { (void)Send("STOPPING=1"); }

 private:
  /// Returns false if there is no service manager, or if its queue is full.
  [[nodiscard]] bool Send(const std::string& lines) const;

  std::string reload_result_path_;  // empty if nobody waits for the result
  int socket_ = -1;                 // -1 if there is no service manager
  Micros watchdog_interval_ = 0;    // 0 if there is no watchdog
  Micros pinged_at_ = 0;
  Micros status_checked_at_ = 0;
  bool ready_ = false;
  std::string status_;
};

}  // namespace cairn::cli
