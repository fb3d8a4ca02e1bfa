#pragma once
// The clocks of the process, and its source of real randomness.

#include <cstdint>

#include "base/common/types.h"

namespace cairn::system {

/// Microseconds since an arbitrary start; never goes back. It goes on while the machine is suspended,
/// as the time of a lease does.
[[nodiscard]] Micros MonotonicNow();
/// Processor time that this thread has used.
[[nodiscard]] Micros ThreadTime();
/// Ends a piece of this thread's work when it has taken `limit` of processor time since the first
/// question, or a little more than half of it. ThreadTime costs a system call, so the first half is
/// measured by the monotonic clock, which runs at least as fast.
class WorkLimit {
 public:
  explicit WorkLimit(Micros limit) : half_(limit / 2) {}
  [[nodiscard]] bool IsOver();

 private:
  Micros half_;
  Micros first_until_ = 0;  // by the monotonic clock; 0: there was no question yet
  Micros until_ = 0;        // by the thread's; 0: it was not read yet
};
/// Microseconds since the Unix epoch; may jump.
[[nodiscard]] Micros WallNow();
/// 64 random bits from the kernel.
[[nodiscard]] std::uint64_t RandomBits();

}  // namespace cairn::system
