#pragma once
// Tells systemd how the node is, by the protocol of sd_notify(3): datagrams of lines NAME=value to
// the socket that $NOTIFY_SOCKET names. Without that variable nothing happens. systemd is told the
// same as those who ask /readyz (api/readiness.h).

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

  /// Sends a sign of life if one is due. During the start another thread may call it, beside
  /// Waiting.
  void Alive();
  /// How long the caller of Alive may wait, as poll(2) takes it: -1 if there is no watchdog.
  [[nodiscard]] int patience_ms() const;
  /// The same from the node's loop, which also tells whether the node is ready. `report` is called
  /// once a second at most.
  void Serving(const std::function<api::StatusReport()>& report);
  /// The start waits for other nodes or for a person.
  void Waiting(const std::string& why) const;
  /// Answers a SIGHUP. The protocol can't say that a reload has failed, so the unit's ExecReload
  /// waits for "ok" or "failed" in the file that $CAIRN_RELOAD_ANSWER names.
  void Reloaded(bool ok) const;
  void Stopping() const { (void)Send("STOPPING=1"); }

 private:
  /// False if the manager's queue is full, or if there is no manager.
  [[nodiscard]] bool Send(const std::string& lines) const;

  std::string reload_answer_;  // a path; empty: nobody waits for one
  int socket_ = -1;            // -1: there is no service manager
  Micros watchdog_ = 0;        // between two signs of life; 0: none are wanted
  Micros alive_at_ = 0;
  Micros told_at_ = 0;
  bool ready_ = false;
  std::string status_;
};

}  // namespace cairn::cli
