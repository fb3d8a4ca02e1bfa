#include "cli/terminal/job_control.h"

#include <poll.h>
#include <semaphore.h>
#include <termios.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <thread>

namespace cairn::terminal {
namespace {

// The terminal's mode before the editor opened it. Any thread may read it once the flag is set.
termios original_mode{};
std::atomic<bool> has_original_mode = false;
sem_t suspend_requests;  // Posted by the handler of SIGTSTP.

/// Sets a handler, unless the process ignores or already handles the signal.
void HandleIfDefault(int number, void (*handler)(int)) {
  struct sigaction before{};
  if (::sigaction(number, nullptr, &before) == 0 && before.sa_handler == SIG_DFL) {
    std::signal(number, handler);
  }
}

/// Stops the process after each SIGTSTP, at a time when no other thread uses the terminal.
/// Otherwise a thread could change the mode after `bg`, and SIGTTOU would stop the process again.
[[noreturn]] void SuspendOnRequest() {
  for (;;) {
    if (::sem_wait(&suspend_requests) != 0) {
      continue;
    }
    const std::lock_guard<std::mutex> lock(terminal_mutex);
    RestoreTerminal();
    const auto handler = std::signal(SIGTSTP, SIG_DFL);
    std::raise(SIGTSTP);
    while (::sem_trywait(&suspend_requests) == 0) {  // Discard requests from before the stop.
    }
    std::signal(SIGTSTP, handler);
    // Request a redraw, because the kernel discards SIGTSTP if there is no job-control shell.
    ::kill(::getpid(), SIGCONT);
    // The editor's own thread may be blocked in a read, if Ctrl-Z has discarded the pending keys.
    if (redraw_after_stop) {
      redraw_after_stop();
    }
  }
}

}  // namespace

void SaveTerminalMode() {
  if (!has_original_mode) {
    has_original_mode = ::tcgetattr(STDIN_FILENO, &original_mode) == 0;
  }
}

sigset_t RedrawSignals() {
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, SIGWINCH);
  sigaddset(&set, SIGCONT);
  return set;
}

bool IsInBackground() {
  const pid_t foreground = ::tcgetpgrp(STDIN_FILENO);
  return foreground > 0 && foreground != ::getpgrp();
}

ssize_t ReadInForeground(std::string* buffer) {
  // With SIGTTIN blocked, a read in the background fails with EIO, and the process keeps running.
  sigset_t stop;
  sigemptyset(&stop);
  sigaddset(&stop, SIGTTIN);
  ::pthread_sigmask(SIG_BLOCK, &stop, nullptr);
  for (;;) {
    const bool is_our_terminal = ::tcgetpgrp(STDIN_FILENO) > 0;
    // A blocking read would steal the shell's next keys if this job lost the terminal meanwhile.
    pollfd input = {STDIN_FILENO, POLLIN, 0};
    ::poll(&input, 1, -1);
    const ssize_t bytes_read = ::read(STDIN_FILENO, buffer->data(), buffer->size());
    if (bytes_read >= 0 || errno != EIO || !is_our_terminal) {
      return bytes_read;
    }
    ::poll(nullptr, 0, kForegroundCheckMillis);
  }
}

void RestoreTerminalOnSignals() {
  for (const int number : {SIGHUP, SIGINT, SIGQUIT, SIGTERM}) {
    HandleIfDefault(number, [](int received) {
      RestoreTerminal();
      std::signal(received, SIG_DFL);
      std::raise(received);
    });
  }
  ::sem_init(&suspend_requests, 0, 0);
  std::thread(SuspendOnRequest).detach();
  HandleIfDefault(SIGTSTP, [](int) {
    const int saved_errno = errno;
    RestoreTerminal();  // At once: the shell takes the terminal when a wrapper script has stopped.
    ::sem_post(&suspend_requests);
    errno = saved_errno;
  });
}

void RestoreTerminal() {
  if (has_original_mode && !IsInBackground()) {
    ::tcsetattr(STDIN_FILENO, TCSANOW, &original_mode);
  }
}

void BlockTerminalSignals() {
  sigset_t set = RedrawSignals();
  sigaddset(&set, SIGTTIN);
  ::pthread_sigmask(SIG_BLOCK, &set, nullptr);
}

}  // namespace cairn::terminal
