// A preloaded library that makes CLOCK_BOOTTIME, the clock of a node's timeouts, ten times slower.
// See slow_clock in cluster.py.

#include <sys/syscall.h>
#include <unistd.h>

#include <cstdint>
#include <ctime>

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
extern "C" int clock_gettime(clockid_t id, timespec* now) noexcept {
  constexpr std::int64_t kSlowdown = 10;
  constexpr std::int64_t kNanosPerSecond = 1'000'000'000;
  // The allocator reads the clock while it starts, so this function must not call dlsym.
  const int result = static_cast<int>(::syscall(SYS_clock_gettime, id, now));
  if (result == 0 && id == CLOCK_BOOTTIME) {
    now->tv_nsec = (now->tv_sec % kSlowdown * kNanosPerSecond + now->tv_nsec) / kSlowdown;
    now->tv_sec /= kSlowdown;
  }
  return result;
}
