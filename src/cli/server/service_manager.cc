#include "cli/server/service_manager.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <fstream>
#include <string_view>

#include "api/readiness.h"
#include "base/system/clock.h"

namespace cairn::cli {
namespace {

constexpr Micros kNotifyInterval = kSecond;

std::string_view GetEnvOrEmpty(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

}  // namespace

ServiceManager::ServiceManager() : reload_result_path_(GetEnvOrEmpty("CAIRN_RELOAD_ANSWER")) {
  const std::string_view path = GetEnvOrEmpty("NOTIFY_SOCKET");
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.empty() || path.size() >= sizeof address.sun_path) {
    return;
  }
  path.copy(&address.sun_path[0], path.size());
  if (path.front() == '@') {
    address.sun_path[0] = '\0';  // an abstract name
  }
  socket_ = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size());
  if (socket_ >= 0 && ::connect(socket_, reinterpret_cast<sockaddr*>(&address), size) != 0) {
    ::close(socket_);
    socket_ = -1;
  }
  const std::string_view watchdog_pid = GetEnvOrEmpty("WATCHDOG_PID");
  if (watchdog_pid.empty() || watchdog_pid == std::to_string(::getpid())) {
    // Ping three times per watchdog timeout.
    watchdog_interval_ =
        std::strtoull(std::string(GetEnvOrEmpty("WATCHDOG_USEC")).c_str(), nullptr, 10) / 3;
  }
}

ServiceManager::~ServiceManager() {
  if (socket_ >= 0) {
    ::close(socket_);
  }
}

bool ServiceManager::Send(const std::string& lines) const {
  return socket_ >= 0 && ::send(socket_, lines.data(), lines.size(), MSG_NOSIGNAL) >= 0;
}

void ServiceManager::PingWatchdog() {
  if (socket_ < 0 || watchdog_interval_ == 0) {
    return;
  }
  const Micros now = system::MonotonicNow();
  if (now - pinged_at_ >= watchdog_interval_) {
    pinged_at_ = now;
    (void)Send("WATCHDOG=1");
  }
}

int ServiceManager::poll_timeout_ms() const {
  return socket_ < 0 || watchdog_interval_ == 0
             ? -1
             : static_cast<int>(std::min(watchdog_interval_, kSecond) / 1000 + 1);
}

void ServiceManager::NotifyReloaded(bool ok) const {
  if (!reload_result_path_.empty()) {
    std::ofstream(reload_result_path_) << (ok ? "ok\n" : "failed\n");
  }
}

void ServiceManager::NotifyWaiting(const std::string& reason) const {
  // The reason may quote other nodes, and a newline would start another assignment.
  (void)Send("STATUS=not ready: " + reason.substr(0, reason.find('\n')));
}

void ServiceManager::NotifyServing(const std::function<api::StatusReport()>& report) {
  if (socket_ < 0) {
    return;
  }
  PingWatchdog();
  const Micros now = system::MonotonicNow();
  if (now - status_checked_at_ < kNotifyInterval) {
    return;
  }
  status_checked_at_ = now;
  const api::StatusReport node = report();
  const std::string problem = api::WhyNotReady(node);
  const std::string status =
      problem.empty() ? "ready: " + node.replica.words : "not ready: " + problem;
  if (problem.empty() && !ready_) {
    ready_ = Send("READY=1");
  }
  if (status != status_ && Send("STATUS=" + status)) {
    status_ = status;
  }
}

}  // namespace cairn::cli
