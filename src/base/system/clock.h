#pragma once
// The clocks of the process, and its source of real randomness.

#include <cstdint>

#include "base/common/types.h"

namespace cairn::system {

/// Returns microseconds since an arbitrary start. Never decreases, and keeps running while the
/// machine is suspended, because leases must expire then too.
[[nodiscard]] Micros MonotonicNow();
/// Returns the CPU time that the calling thread has used.
[[nodiscard]] Micros ThreadCpuTime();
/// Limits the CPU time of a task on one thread, counted from the first IsExhausted call. The budget
/// runs out after between half and all of `limit`: ThreadCpuTime costs a system call, so the first
/// half is measured with the monotonic clock, which runs at least as fast.
class CpuBudget {
 public:
  explicit CpuBudget(Micros limit) : half_(limit / 2) {}
  [[nodiscard]] bool IsExhausted();

 private:
  Micros half_;
  Micros monotonic_deadline_ = 0;  // 0 before the first call.
  Micros cpu_deadline_ = 0;        // 0 during the first half.
};
/// Returns microseconds since the Unix epoch. This clock may jump.
[[nodiscard]] Micros WallNow();
/// Returns 64 random bits from the kernel.
[[nodiscard]] std::uint64_t RandomBits();

}  // namespace cairn::system
