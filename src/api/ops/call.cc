#include "api/ops/call.h"

#include <algorithm>

#include "api/transmissions.h"

namespace cairn::ops {

Step Call::Next(Micros now) {
  if (phase_ == Phase::kNew) {
    const auto* range = std::get_if<api::RangeCall>(&call_);
    const bool is_past = range != nullptr && range->view == api::View::kAt;
    const Micros wait =
        range != nullptr && timeouts().timeout > 0 ? range->wait_ms * Micros{1000} : 0;
    call_deadline_ = timeouts().DeadlineAfter(
        now + wait, is_past ? timeouts().past_read_timeout : timeouts().timeout);
  } else if (phase_ == Phase::kRefused) {
    phase_ = Phase::kBackingOff;
    retry_at_ = now + kRetryDelay;
  }
  if (phase_ == Phase::kNew ? now >= timeouts().deadline
                            : std::max(now, retry_at_) >= call_deadline_) {
    GiveUp();
  }
  if (ended()) {
    return {};
  }
  if (phase_ == Phase::kInFlight || now < retry_at_) {
    return {.kind = Step::Kind::kWait,
            .until = phase_ == Phase::kInFlight ? call_deadline_ : retry_at_};
  }
  phase_ = Phase::kInFlight;
  return {.kind = Step::Kind::kCall, .call = &call_, .until = call_deadline_};
}

void Call::OnReply(api::ReplyBody reply) {
  if (ended() || phase_ != Phase::kInFlight) {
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
      !api::Transmissions(false).RecordAnswer(*answer)) {
    phase_ = Phase::kRefused;
  } else {
    End(answer == nullptr ? Status() : answer->status());
  }
}

void Call::Cancel() { GiveUp(); }

void Call::ExtendTimeout(Micros now) {
  call_deadline_ = std::max(call_deadline_, timeouts().DeadlineAfter(now, timeouts().timeout));
}

void Call::GiveUp() {
  if (ended()) {
    return;
  }
  if (phase_ == Phase::kNew || phase_ == Phase::kInFlight) {
    reply_ = api::Answer{Code::kUnavailable, kTimeoutMessage, 0, {}};
  }
  auto& answer = std::get<api::Answer>(reply_);
  answer.code = Code::kUnavailable;
  End(answer.status());
}

}  // namespace cairn::ops
