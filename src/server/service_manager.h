#pragma once
// Tells systemd how the node is, by the protocol of sd_notify(3): datagrams of lines NAME=value to
// the socket that $NOTIFY_SOCKET names. Without that variable nothing happens. systemd is told the
// same as those who ask /readyz (api/readiness.h).

#include <functional>
#include <string>

#include "api/status_report.h"
#include "common/types.h"

namespace cairn::cli {

class ServiceManager {
 public:
  /// Reads $NOTIFY_SOCKET, $WATCHDOG_USEC and $WATCHDOG_PID.
  ServiceManager();
  ~ServiceManager();
  ServiceManager(const ServiceManager&) = delete;
  ServiceManager& operator=(const ServiceManager&) = delete;

  /// The node does something useful. Call it often: it sends a sign of life when one is due.
  void Alive();
  /// The same from the node's loop, which also tells whether the node is ready. `report` is called
  /// once a second at most.
  void Serving(const std::function<api::StatusReport()>& report);
  /// The start waits for other nodes or for a person.
  void Waiting(const std::string& why);
  void Stopping() const { (void)Send("STOPPING=1"); }

 private:
  /// False if the manager's queue is full, or if there is no manager.
  [[nodiscard]] bool Send(const std::string& lines) const;

  int socket_ = -1;      // -1: there is no service manager
  Micros watchdog_ = 0;  // between two signs of life; 0: none are wanted
  Micros alive_at_ = 0;
  Micros told_at_ = 0;
  bool ready_ = false;
  std::string status_;
};

}  // namespace cairn::cli
