#pragma once
// One call that changes nothing. It is sent again while the node answers that it is unavailable.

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

  /// After the end. Every failure is an Answer, whose code is that of status(). A RangeCall that succeeds
  /// has a RangePart, or an Answer if it has a transaction.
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
