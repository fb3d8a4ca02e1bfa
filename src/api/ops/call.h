#pragma once
// Runs one idempotent call, and retries it while the node answers that it is unavailable.

#include "api/ops/op.h"

namespace cairn::ops {

inline constexpr const char* kNoAnswer = "the node has not answered in time";

class Call final : public Op {
 public:
  explicit Call(api::CallBody call, const Terms& terms = {}) : Op(terms), call_(std::move(call)) {}

  [[nodiscard]] Step Next(Micros now) override;
  void Take(api::ReplyBody reply) override;
  void Cancel() override;
  void ExtendTimeout(Micros now) override;

  /// Returns the reply once the op has ended. A failure is always an Answer with status()'s code. A
  /// successful RangeCall yields a RangePart, or an Answer if the call carries a transaction.
  [[nodiscard]] api::ReplyBody& reply() { return reply_; }
  /// Requires: a RangeCall has succeeded.
  [[nodiscard]] api::RangePart& part() { return std::get<api::RangePart>(reply_); }
  [[nodiscard]] const api::CallBody& call() const { return call_; }

 private:
  enum class Phase : std::uint8_t { kNew, kOpen, kRefused, kPausing };

  void GiveUp();

  api::CallBody call_;
  api::ReplyBody reply_;
  Phase phase_ = Phase::kNew;
  Micros until_ = 0;
  Micros again_ = 0;
};

}  // namespace cairn::ops
