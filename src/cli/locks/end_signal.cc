#include "cli/locks/end_signal.h"

#include <csignal>

namespace cairn::cli {
namespace {

volatile std::sig_atomic_t noted = 0;
volatile std::sig_atomic_t by_terminal = 0;

extern "C" void NoteEnd(int signal, siginfo_t* info, void* /*context*/) {
  by_terminal = signal == SIGINT && info->si_code == SI_KERNEL ? 1 : 0;
  noted = signal;
}

}  // namespace

void CatchEnd() {
  struct sigaction note{};
  note.sa_sigaction = NoteEnd;
  note.sa_flags = SA_SIGINFO | SA_RESTART;
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) {
    struct sigaction before{};
    if (::sigaction(signal, nullptr, &before) == 0 && before.sa_handler != SIG_IGN) {
      ::sigaction(signal, &note, nullptr);
    }
  }
}

int TakeEnd() {
  const int signal = noted;
  if (signal != 0) {
    noted = 0;
  }
  return signal;
}

bool EndWasTyped() { return by_terminal != 0; }

}  // namespace cairn::cli
