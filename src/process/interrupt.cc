#include "process/interrupt.h"

#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstring>

namespace cairn::process {
namespace {

volatile std::sig_atomic_t pending_interrupt = 0;
volatile std::sig_atomic_t interrupt_from_terminal = 0;
std::atomic<const char*> interrupt_message = "";

extern "C" void RecordInterrupt(int signal, siginfo_t* info, void* /*context*/) {
  interrupt_from_terminal = signal == SIGINT && info->si_code == SI_KERNEL ? 1 : 0;
  pending_interrupt = signal;
}

extern "C" void PrintAndReraise(int signal, siginfo_t* /*info*/, void* /*context*/) {
  const char* const message = interrupt_message.load();
  [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, message, std::strlen(message));
  std::signal(signal, SIG_DFL);
  std::raise(signal);
}

void SetInterruptHandler(void (*handler)(int, siginfo_t*, void*)) {
  struct sigaction action{};
  action.sa_sigaction = handler;
  action.sa_flags = SA_SIGINFO | SA_RESTART;
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) {
    struct sigaction before{};
    if (::sigaction(signal, nullptr, &before) == 0 && before.sa_handler != SIG_IGN) {
      ::sigaction(signal, &action, nullptr);
    }
  }
}

}  // namespace

void CatchInterrupts() { SetInterruptHandler(RecordInterrupt); }

void PrintOnInterrupt(const char* message) {
  interrupt_message = message;
  SetInterruptHandler(PrintAndReraise);
}

int TakeInterrupt() {
  const int signal = pending_interrupt;
  if (signal != 0) {
    pending_interrupt = 0;
  }
  return signal;
}

bool InterruptWasCtrlC() { return interrupt_from_terminal != 0; }

}  // namespace cairn::process
