#pragma once
// An op is whatever takes more than one transmission to a node. It is a pure state machine: a driver
// sends its calls, keeps its time and consumes its output.
//
//   for (Step step = op.Next(now); step.kind != kEnd; step = op.Next(now))
//     kCall    send *step.call; wait for the reply, at most until step.until; op.Take(reply)
//     kWait    wait until step.until, or for the reply that is still open
//     kOutput  consume the output; a consumer without room simply delays the next Next
//
// An op has one call open at most. A later kCall or kEnd voids it, and the driver drops its reply. Next may
// be called at any time, also too early. An op holds a bounded number of bytes, whatever it reads.

#include <cstdint>
#include <utility>
#include <vector>

#include "api/call.h"
#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::ops {

inline constexpr Micros kNever = ~Micros{0};
/// The pause before a call is sent again: a node without a leader may have found one by then.
inline constexpr Micros kPause = 50'000;

/// How long an op may take. All times are on the clock that the driver passes to Next.
struct Terms {
  Micros deadline = kNever;  ///< The op ends then, as if it were cancelled.
  /// How long one call is sent again while the node is unavailable. With 0 it is sent once: that suits a
  /// driver that tries several nodes itself, and passes the result of them all as one reply. The default is
  /// etcd's timeout for a request.
  Micros patience = 7 * kSecond;
  /// The same for a read at a past revision, for which a node may have to build an index first.
  Micros past_patience = 600 * kSecond;

  /// When a span that begins `now` ends, or the deadline if that is earlier.
  [[nodiscard]] Micros Limit(Micros now, Micros span) const {
    return now >= deadline || span >= deadline - now ? deadline : now + span;
  }
};

struct Step {
  enum class Kind : std::uint8_t { kCall, kWait, kOutput, kEnd };

  Kind kind = Kind::kEnd;
  api::CallBody* call = nullptr;  ///< kCall. The op keeps it, to send it again.
  Micros until = 0;               ///< kCall and kWait: call Next again by this time.
};

class Op {
 public:
  explicit Op(const Terms& terms) : terms_(terms) {}
  virtual ~Op() = default;
  Op(const Op&) = delete;
  Op& operator=(const Op&) = delete;

  [[nodiscard]] virtual Step Next(Micros now) = 0;
  /// Takes the reply to the open call.
  virtual void Take(api::ReplyBody reply) = 0;
  /// Ends the op: it sends nothing more. Destroying it does the same.
  virtual void Cancel() = 0;
  /// Starts Terms::patience anew for the present call, because the node is still working on it. The
  /// deadline stays.
  virtual void ExtendTimeout(Micros /*now*/) {}

  [[nodiscard]] bool ended() const { return ended_; }
  /// After the end. Unavailable: nothing was applied, and nothing will be. UnknownOutcome: something
  /// may be applied, now or later.
  [[nodiscard]] const Status& status() const { return status_; }
  [[nodiscard]] const Terms& terms() const { return terms_; }
  /// Whether a write of the op was decided. A failure then never says that nothing was applied.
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
  Terms terms_;
  Status status_;
  bool ended_ = false;
};

/// An op that runs other ops, one after the other, and has entries as its output.
class Compound : public Op {
 public:
  using Op::Op;

  [[nodiscard]] Step Next(Micros now) final;
  void Take(api::ReplyBody reply) final;
  void Cancel() final;
  void ExtendTimeout(Micros now) final;

  /// After kOutput, until the next Next. The consumer may move them away.
  [[nodiscard]] std::vector<api::Entry>& entries() { return entries_; }

 protected:
  /// Decides what comes next. It is called when no op is awaited, or that op has output or has ended.
  virtual void Advance() = 0;
  /// The awaited op has failed. True: Advance deals with that. False: this op fails, too.
  [[nodiscard]] virtual bool Survives(const Status& /*failure*/) const { return false; }

  /// Runs the op, which is not owned, until its end. Null: abandons the present one.
  void Await(Op* op) { awaited_ = op; }
  /// Next returns kOutput, also if the op ends in the same Advance.
  void Emit(std::vector<api::Entry> entries);
  void Fail(const Status& failure);
  /// Forgets the awaited op, the output and the end.
  void Reset();

 private:
  Op* awaited_ = nullptr;
  std::vector<api::Entry> entries_;
  bool emits_ = false;
  Micros paused_until_ = 0;
};

/// The bytes that an entry takes in memory.
[[nodiscard]] inline std::size_t BytesOf(const api::Entry& entry) {
  return sizeof entry + entry.key.size() + entry.value.size();
}

}  // namespace cairn::ops
