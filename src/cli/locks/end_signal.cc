#include "cli/locks/end_signal.h"

#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstring>

namespace cairn::cli {
namespace {

volatile std::sig_atomic_t noted = 0;
volatile std::sig_atomic_t by_terminal = 0;
std::atomic<const char*> words_at_end = "";

extern "C" void NoteEnd(int signal, siginfo_t* info, void* /*context*/) {
  by_terminal = signal == SIGINT && info->si_code == SI_KERNEL ? 1 : 0;
  noted = signal;
}

extern "C" void SayAndEnd(int signal, siginfo_t* /*info*/, void* /*context*/) {
  const char* const words = words_at_end.load();
  [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, words, std::strlen(words));
  std::signal(signal, SIG_DFL);
  std::raise(signal);
}

void HandleEnd(void (*handler)(int, siginfo_t*, void*)) {
  struct sigaction note{};
  note.sa_sigaction = handler;
  note.sa_flags = SA_SIGINFO | SA_RESTART;
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) {
    struct sigaction before{};
    if (::sigaction(signal, nullptr, &before) == 0 && before.sa_handler != SIG_IGN) {
      ::sigaction(signal, &note, nullptr);
    }
  }
}

}  // namespace

void CatchEnd() { HandleEnd(NoteEnd); }

void SayAtEnd(const char* words) {
  words_at_end = words;
  HandleEnd(SayAndEnd);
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
