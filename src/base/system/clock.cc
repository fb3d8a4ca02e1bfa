#include "base/system/clock.h"

#include <sys/random.h>
#include <time.h>

#include <cerrno>

#include "base/common/check.h"

namespace cairn::system {
namespace {

Micros Now(clockid_t clock) {
  timespec time{};
  CAIRN_CHECK(::clock_gettime(clock, &time) == 0, "the kernel has this clock");
  return static_cast<Micros>(time.tv_sec) * 1'000'000 + static_cast<Micros>(time.tv_nsec) / 1000;
}

}  // namespace

Micros MonotonicNow() { return Now(CLOCK_BOOTTIME); }

Micros ThreadCpuTime() { return Now(CLOCK_THREAD_CPUTIME_ID); }

bool CpuBudget::IsExhausted() {
  const Micros now = MonotonicNow();
  if (monotonic_deadline_ == 0) {
    monotonic_deadline_ = now + half_;
  }
  if (now < monotonic_deadline_) {
    return false;
  }
  const Micros time = ThreadCpuTime();
  if (cpu_deadline_ == 0) {
    cpu_deadline_ = time + half_;
  }
  return time >= cpu_deadline_;
}

Micros WallNow() { return Now(CLOCK_REALTIME); }

std::uint64_t RandomBits() {
  std::uint64_t bits = 0;
  // Reads of up to 256 bytes are never partial. Failure is fatal, because a process without random
  // ids could be mistaken for another process.
  ssize_t got = -1;
  do {
    got = ::getrandom(&bits, sizeof bits, 0);
  } while (got < 0 && errno == EINTR);
  CAIRN_CHECK(got == static_cast<ssize_t>(sizeof bits), "the kernel gives random bytes");
  return bits;
}

}  // namespace cairn::system
