#include "cli/server/signals.h"

#include <poll.h>
#include <spdlog/spdlog.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <array>
#include <csignal>

#include "base/common/check.h"
#include "base/system/signal_name.h"
#include "cli/terminal/job_control.h"

namespace cairn::cli {

Signals::Signals() {
  sigset_t set;
  sigemptyset(&set);
  for (const int number : {SIGTERM, SIGINT, SIGQUIT, SIGHUP, SIGUSR1, SIGUSR2, SIGALRM, SIGVTALRM,
                           SIGPROF, SIGIO, SIGPWR, SIGSTKFLT, SIGXCPU}) {
    sigaddset(&set, number);
  }
  for (int number = SIGRTMIN; number <= SIGRTMAX; ++number) {
    sigaddset(&set, number);
  }
  pthread_sigmask(SIG_BLOCK, &set, nullptr);
  terminal::BlockTerminalSignals();
  std::signal(SIGPIPE, SIG_IGN);
  fd_ = ::signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
}

bool Signals::TakeStop() {
  signalfd_siginfo info{};
  while (::read(fd_, &info, sizeof info) == sizeof info) {
    const auto number = static_cast<int>(info.ssi_signo);
    const std::string sender = info.ssi_pid == 0 ? std::string("the kernel or a terminal")
                                                 : fmt::format("process {}", info.ssi_pid);
    const std::string name = system::SignalName(number).value_or("");
    if (number == SIGTERM || number == SIGINT) {
      spdlog::info("{} came from {}", name, sender);
      return true;
    }
    if (number == SIGHUP) {
      files_.Reopen();
      reload_ = true;
      continue;
    }
    spdlog::warn(
        "signal {}{} came from {} and is ignored: this node keeps running (SIGTERM stops it; "
        "SIGHUP reloads keys and clients, and reopens the log)",
        number, name.empty() ? "" : fmt::format(" ({})", name), sender);
  }
  return false;
}

StartupSignalHandler::StartupSignalHandler(Signals& signals, ServiceManager* manager)
    : done_fd_(::eventfd(0, EFD_CLOEXEC)) {
  CAIRN_CHECK(done_fd_ >= 0, "a start has descriptors to spare");
  thread_ = std::thread([this, &signals, manager] {
    std::array<pollfd, 2> items = {{{signals.fd(), POLLIN, 0}, {done_fd_, POLLIN, 0}}};
    while (::poll(items.data(), items.size(), manager->poll_timeout_ms()) < 0 ||
           items[1].revents == 0) {
      manager->PingWatchdog();
      if (signals.TakeStop()) {
        spdlog::info("stops cleanly, before its start-up finished");
        ::_exit(0);
      }
    }
  });
}

StartupSignalHandler::~StartupSignalHandler() {
  CAIRN_CHECK(::eventfd_write(done_fd_, 1) == 0, "the event is open");
  thread_.join();
  ::close(done_fd_);
}

}  // namespace cairn::cli
