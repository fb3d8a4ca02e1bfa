#pragma once
// Runs one idempotent call, and retries it while the node answers that it is unavailable.

#include "api/ops/op.h"

namespace cairn::ops {

inline constexpr const char* kTimeoutMessage = "the node has not answered in time";

class Call final : public Op {
 public:
  explicit Call(api::CallBody call, const Timeouts& timeouts = {})
      : Op(timeouts), call_(std::move(call)) {}

  [[nodiscard]] Step Next(Micros now) override;
  void OnReply(api::ReplyBody reply) override;
  void Cancel() override;
  void ExtendTimeout(Micros now) override;

  /// Returns the reply once the op has ended. A failure is always an Answer with status()'s code. A
  /// successful RangeCall yields a RangePart, or an Answer if the call carries a transaction.
  [[nodiscard]] api::ReplyBody& reply() { return reply_; }
  /// Requires: a RangeCall has succeeded.
  [[nodiscard]] api::RangePart& part() { return std::get<api::RangePart>(reply_); }
  [[nodiscard]] const api::CallBody& call() const { return call_; }

 private:
  enum class Phase : std::uint8_t { kNew, kInFlight, kRefused, kBackingOff };

  void GiveUp();

  api::CallBody call_;
  api::ReplyBody reply_;
  Phase phase_ = Phase::kNew;
  Micros call_deadline_ = 0;
  Micros retry_at_ = 0;
};

}  // namespace cairn::ops
