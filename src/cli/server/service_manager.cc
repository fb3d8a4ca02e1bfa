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

constexpr Micros kTellEvery = kSecond;

std::string_view Variable(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

}  // namespace

ServiceManager::ServiceManager() : reload_answer_(Variable("CAIRN_RELOAD_ANSWER")) {
  const std::string_view path = Variable("NOTIFY_SOCKET");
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
  const std::string_view whom = Variable("WATCHDOG_PID");
  if (whom.empty() || whom == std::to_string(::getpid())) {
    // Ping three times per watchdog timeout.
    watchdog_ = std::strtoull(std::string(Variable("WATCHDOG_USEC")).c_str(), nullptr, 10) / 3;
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

void ServiceManager::Alive() {
  if (socket_ < 0 || watchdog_ == 0) {
    return;
  }
  const Micros now = system::MonotonicNow();
  if (now - alive_at_ >= watchdog_) {
    alive_at_ = now;
    (void)Send("WATCHDOG=1");
  }
}

int ServiceManager::patience_ms() const {
  return socket_ < 0 || watchdog_ == 0 ? -1
                                       : static_cast<int>(std::min(watchdog_, kSecond) / 1000 + 1);
}

void ServiceManager::Reloaded(bool ok) const {
  if (!reload_answer_.empty()) {
    std::ofstream(reload_answer_) << (ok ? "ok\n" : "failed\n");
  }
}

void ServiceManager::Waiting(const std::string& why) const {
  // The reason may quote other nodes, and a newline would start another assignment.
  (void)Send("STATUS=not ready: " + why.substr(0, why.find('\n')));
}

void ServiceManager::Serving(const std::function<api::StatusReport()>& report) {
  if (socket_ < 0) {
    return;
  }
  Alive();
  const Micros now = system::MonotonicNow();
  if (now - told_at_ < kTellEvery) {
    return;
  }
  told_at_ = now;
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
