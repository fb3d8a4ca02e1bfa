#pragma once
// An op is a client request that may take several transmissions, such as a retried write or a scan.
// It is a pure state machine: a driver sends its calls, supplies the time and consumes its output.
//
//   for (Step step = op.Next(now); step.kind != kEnd; step = op.Next(now))
//     kCall    send *step.call; wait for the reply, at most until step.until; op.OnReply(reply)
//     kWait    wait until step.until, or for the reply to the call in flight
//     kOutput  consume the output; for backpressure, delay the next call of Next
//
// An op has at most one call in flight. After a later kCall or kEnd, the driver must drop that
// call's reply. Next may be called at any time, even early. An op's memory use is bounded.

#include <cstdint>
#include <utility>
#include <vector>

#include "api/call.h"
#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::ops {

inline constexpr Micros kNever = ~Micros{0};
/// The delay before a retry, which gives a node without a leader time to find one.
inline constexpr Micros kRetryDelay = 50'000;

/// The time limits of an op. All times are on the clock that the driver passes to Next.
struct Timeouts {
  Micros deadline = kNever;  ///< At this time the op ends as if it were cancelled.
  /// How long one call is retried while the node is unavailable. The default is etcd's request
  /// timeout. 0 sends the call once, for a driver that tries several nodes itself and passes their
  /// combined result as one reply.
  Micros timeout = 7 * kSecond;
  /// Replaces `timeout` for reads at a past revision, for which a node may have to build an index.
  Micros past_read_timeout = 600 * kSecond;

  /// Returns `now + duration`, or the deadline if that is earlier.
  [[nodiscard]] Micros DeadlineAfter(Micros now, Micros duration) const {
    return now >= deadline || duration >= deadline - now ? deadline : now + duration;
  }
};

struct Step {
  enum class Kind : std::uint8_t { kCall, kWait, kOutput, kEnd };

  Kind kind = Kind::kEnd;
  api::CallBody* call = nullptr;  ///< kCall: the call to send. The op owns it, for retries.
  Micros until = 0;               ///< kCall and kWait: call Next again by this time.
};

class Op {
 public:
  explicit Op(const Timeouts& timeouts) : timeouts_(timeouts) {}
  virtual ~Op() = default;
  Op(const Op&) = delete;
  Op& operator=(const Op&) = delete;

  [[nodiscard]] virtual Step Next(Micros now) = 0;
  /// Delivers the reply to the call in flight.
  virtual void OnReply(api::ReplyBody reply) = 0;
  /// Ends the op, which then sends nothing more. Destroying the op has the same effect.
  virtual void Cancel() = 0;
  /// Restarts Timeouts::timeout for the current call, because the node is still working on it. The
  /// deadline does not move.
  virtual void ExtendTimeout(Micros /*now*/) {}

  [[nodiscard]] bool ended() const { return ended_; }
  /// Returns the result once the op has ended. kUnavailable means that nothing was or will be
  /// applied. kUnknownOutcome means that a write may be applied, now or later.
  [[nodiscard]] const Status& status() const { return status_; }
  [[nodiscard]] const Timeouts& timeouts() const { return timeouts_; }
  /// Returns true if a write was decided. A failure then never claims that nothing was applied.
  [[nodiscard]] virtual bool applied() const { return false; }

 protected:
  void End(Status status) {
    status_ = std::move(status);
    ended_ = true;
  }
  void Reopen() {
    status_ = {};
    ended_ = false;
  }

 private:
  Timeouts timeouts_;
  Status status_;
  bool ended_ = false;
};

/// The base of ops that run child ops one after another and output entries.
class CompositeOp : public Op {
 public:
  using Op::Op;

  [[nodiscard]] Step Next(Micros now) final;
  void OnReply(api::ReplyBody reply) final;
  void Cancel() final;
  void ExtendTimeout(Micros now) final;

  /// Returns the output, which is valid from kOutput until the next Next. The caller may move it.
  [[nodiscard]] std::vector<api::Entry>& entries() { return entries_; }

 protected:
  /// Decides the next step. Called when there is no child, or the child has output or has ended.
  virtual void Advance() = 0;
  /// Called when the child fails. Returns true if Advance handles that, and false to fail this op.
  [[nodiscard]] virtual bool HandlesFailure(const Status& /*failure*/) const { return false; }

  /// Runs `op` (not owned) as the child until it ends. Null abandons the current child.
  void Await(Op* op) { child_ = op; }
  /// Makes Next return kOutput, even if the op ends in the same Advance.
  void Emit(std::vector<api::Entry> entries);
  void Fail(const Status& failure);
  /// Drops the child and the output, and reopens the op if it has ended.
  void Reset();

 private:
  Op* child_ = nullptr;
  std::vector<api::Entry> entries_;
  bool has_output_ = false;
  Micros paused_until_ = 0;
};

/// Returns the approximate memory use of an entry.
[[nodiscard]] inline std::size_t EntryBytes(const api::Entry& entry) {
  return sizeof entry + entry.key.size() + entry.value.size();
}

}  // namespace cairn::ops
