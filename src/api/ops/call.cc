#include "api/ops/call.h"

#include <algorithm>

#include "api/transmissions.h"

namespace cairn::ops {

Step Call::Next(Micros now) {
  if (phase_ == Phase::kNew) {
    const auto* range = std::get_if<api::RangeCall>(&call_);
    const bool is_past = range != nullptr && range->view == api::View::kAt;
    const Micros wait =
        range != nullptr && terms().patience > 0 ? range->wait_ms * Micros{1000} : 0;
    until_ = terms().Limit(now + wait, is_past ? terms().past_patience : terms().patience);
  } else if (phase_ == Phase::kRefused) {
    phase_ = Phase::kPausing;
    again_ = now + kPause;
  }
  if (phase_ == Phase::kNew ? now >= terms().deadline : std::max(now, again_) >= until_) {
    GiveUp();
  }
  if (ended()) {
    return {};
  }
  if (phase_ == Phase::kOpen || now < again_) {
    return {.kind = Step::Kind::kWait, .until = phase_ == Phase::kOpen ? until_ : again_};
  }
  phase_ = Phase::kOpen;
  return {.kind = Step::Kind::kCall, .call = &call_, .until = until_};
}

void Call::Take(api::ReplyBody reply) {
  if (ended() || phase_ != Phase::kOpen) {
    return;
  }
  reply_ = std::move(reply);
  const auto* answer = std::get_if<api::Answer>(&reply_);
  const bool failed = answer != nullptr && answer->code != Code::kOk;
  const auto* range = std::get_if<api::RangeCall>(&call_);
  if (!failed && range != nullptr &&
      (range->transaction.empty() ? !std::holds_alternative<api::RangePart>(reply_)
                                  : answer == nullptr)) {
    reply_ = api::Answer{Code::kOther, "the node gave an answer of another kind", 0, {}};
    answer = &std::get<api::Answer>(reply_);
  }
  if (failed && answer->reason != Reason::kInjectedFault &&
      !api::Transmissions(false).Settles(*answer)) {
    phase_ = Phase::kRefused;
  } else {
    End(answer == nullptr ? Status() : answer->status());
  }
}

void Call::Cancel() { GiveUp(); }

void Call::ExtendTimeout(Micros now) {
  until_ = std::max(until_, terms().Limit(now, terms().patience));
}

void Call::GiveUp() {
  if (ended()) {
    return;
  }
  if (phase_ == Phase::kNew || phase_ == Phase::kOpen) {
    reply_ = api::Answer{Code::kUnavailable, kNoAnswer, 0, {}};
  }
  auto& answer = std::get<api::Answer>(reply_);
  answer.code = Code::kUnavailable;
  End(answer.status());
}

}  // namespace cairn::ops
