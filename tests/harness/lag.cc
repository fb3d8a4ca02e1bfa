// A library to preload into tests of real processes (scripts/lag.sh). It stalls the loop of each
// `cairn server` at random moments, as a busy machine does, so that nodes hear news in any order. A
// stall is far shorter than the silence that causes an election.

#include <dlfcn.h>
#include <poll.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <chrono>
#include <random>
#include <string_view>
#include <thread>

namespace {

using Clock = std::chrono::steady_clock;

constexpr int kLongestStallMs = 50;
constexpr int kLongestRunMs = 100;

bool is_server = false;

/// glibc passes the arguments of the program to constructors.
[[gnu::constructor]] void ReadArguments(int count, char** words) {
  is_server = count > 1 && std::string_view(words[1]) == "server";
}

std::chrono::milliseconds UpTo(int most) {
  static std::minstd_rand random(std::random_device{}());
  return std::chrono::milliseconds(std::uniform_int_distribution(0, most)(random));
}

void StallIfDue() {
  static Clock::time_point due;
  if (Clock::now() >= due) {
    std::this_thread::sleep_for(UpTo(kLongestStallMs));
    due = Clock::now() + UpTo(kLongestRunMs);
  }
}

}  // namespace

extern "C" int poll(pollfd* fds, nfds_t nfds, int timeout) {
  static const auto kReal =
      reinterpret_cast<int (*)(pollfd*, nfds_t, int)>(dlsym(RTLD_NEXT, "poll"));
  const int ready = kReal(fds, nfds, timeout);
  if (is_server && ready >= 0 && syscall(SYS_gettid) == getpid()) {
    StallIfDue();
  }
  return ready;
}
