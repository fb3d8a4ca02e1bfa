#include "api/ops/write.h"

#include <algorithm>

#include "api/transaction_format.h"

namespace cairn::ops {
namespace {

/// A write that waits for a sequence number polls after half its wait so far, within these bounds.
constexpr Micros kMinPollInterval = 500;
constexpr Micros kMaxPollInterval = 10'000;

}  // namespace

bool IsFence(const Request& request) {
  return request.op == cairn::Op::kTxn && request.value == api::EncodeTransaction({});
}

Write::Write(Session* session, Request request, const Timeouts& timeouts)
    : Op(timeouts), session_(session), call_(api::Write{std::move(request)}) {
  this->request().client = 0;
}

Write::~Write() { Write::Cancel(); }

bool Write::applied() const { return ended() && WasRecorded(answer_); }

bool Write::AssignSequence(Micros now) {
  if (request().client != 0) {
    return true;
  }
  (void)session_->RenewIfExpired(now);
  now_ = now;
  return session_->AssignSequence(&request(), now);
}

void Write::StampBase(Slot decided) {
  if (!transmissions_.IsInDoubt()) {
    session_->StampBase(&request(), decided);
  }
}

void Write::OnSent(Micros now) {
  transmissions_.RecordSent();
  phase_ = Phase::kInFlight;
  now_ = sent_at_ = now;
}

Step Write::Next(Micros now) {
  now_ = now;
  if (now >= timeouts().deadline) {
    Cancel();
  }
  if (ended()) {
    return {};
  }
  if (phase_ == Phase::kNew || phase_ == Phase::kPreparing) {
    return Prepare(now);
  }
  if (phase_ == Phase::kRefused) {
    phase_ = Phase::kBackingOff;
    retry_at_ = now + kRetryDelay;
    // Don't retry if the refusal could come too late: that would make a certain outcome unknown.
    const Micros refusal_time = now - std::min(now, sent_at_);
    if (transmissions_.IsCertainlyRefused() &&
        retry_at_ + refusal_time + refusal_time / 4 >= call_deadline_) {
      retry_at_ = call_deadline_;
    }
  }
  if (std::max(now, retry_at_) >= call_deadline_) {
    Cancel();
    return {};
  }
  if (phase_ == Phase::kInFlight || now < retry_at_) {
    return {.kind = Step::Kind::kWait,
            .until = phase_ == Phase::kInFlight ? call_deadline_ : retry_at_};
  }
  OnSent(now);
  return {.kind = Step::Kind::kCall, .call = &call_, .until = call_deadline_};
}

Step Write::Prepare(Micros now) {
  if (std::exchange(phase_, Phase::kPreparing) == Phase::kNew) {
    started_at_ = now;
    call_deadline_ = timeouts().DeadlineAfter(now, timeouts().timeout);
    if (!is_fence_ && session_->NeedsFence(now)) {
      fence_ = std::make_unique<Write>(
          session_, Request{.op = cairn::Op::kTxn, .value = api::EncodeTransaction({})},
          timeouts());
      fence_->is_fence_ = true;
    }
  }
  if (fence_) {
    if (const Step step = fence_->Next(now); !fence_->ended()) {
      return step;
    }
    // The fence holds if it was decided, even as the request of an evicted session.
    const api::Answer fence_answer = std::move(fence_->answer());
    fence_.reset();
    const bool is_unknown = fence_answer.code == Code::kUnknownOutcome;
    if (fence_answer.code != Code::kOk && !(is_unknown && fence_answer.slot > 0)) {
      return FailUnsent(is_unknown ? Status::Unavailable(kTimeoutMessage) : fence_answer.status());
    }
  }
  (void)session_->RenewIfExpired(now);
  if (session_->NeedsHello()) {
    if (!hello_) {
      hello_ = std::make_unique<Call>(api::Hello{}, timeouts());
    }
    if (const Step step = hello_->Next(now); !hello_->ended()) {
      return step;
    }
    const auto* welcome = std::get_if<api::Welcome>(&hello_->reply());
    if (welcome == nullptr) {
      return FailUnsent(hello_->status().ok() ? Status::Unavailable(kTimeoutMessage)
                                              : hello_->status());
    }
    session_->LowerBase(welcome->decided);
  }
  hello_.reset();
  if (!AssignSequence(now)) {
    const Micros poll_at =
        now + std::clamp((now - started_at_) / 2, kMinPollInterval, kMaxPollInterval);
    // A driver with its own timeout ends the earlier writes in time.
    return poll_at < call_deadline_ || timeouts().timeout == 0
               ? Step{.kind = Step::Kind::kWait, .until = poll_at}
               : FailUnsent(Status::Unavailable("earlier writes of this client are still open"));
  }
  call_deadline_ = timeouts().DeadlineAfter(now, timeouts().timeout);
  OnSent(now);
  return {.kind = Step::Kind::kCall, .call = &call_, .until = call_deadline_};
}

Step Write::FailUnsent(const Status& reason) {
  answer_ = api::AnswerFromStatus(reason);
  Finish();
  return {};
}

void Write::OnReply(api::ReplyBody reply) {
  if (ended() || phase_ == Phase::kNew) {
    return;
  }
  if (phase_ == Phase::kPreparing) {
    if (Op* const first = fence_ ? static_cast<Op*>(fence_.get()) : hello_.get()) {
      first->OnReply(std::move(reply));
    }
    return;
  }
  auto* const answer = std::get_if<api::Answer>(&reply);
  answer_ =
      answer != nullptr
          ? std::move(*answer)
          : api::Answer{Code::kUnknownOutcome, "the node gave an answer of another kind", 0, {}};
  if (transmissions_.RecordAnswer(answer_)) {
    Finish();
  } else {
    phase_ = Phase::kRefused;
  }
  if (answer_.reason == Reason::kInjectedFault) {
    Cancel();
  }
}

void Write::Cancel() {
  if (ended()) {
    return;
  }
  fence_.reset();
  if (phase_ != Phase::kRefused && phase_ != Phase::kBackingOff) {
    answer_.message = kTimeoutMessage;
    answer_.message += transmissions_.IsInDoubt()
                           ? ": the write may be applied now or later; repeat it only if it has a "
                             "condition or if two copies do no harm"
                           : "";
  }
  answer_.code = transmissions_.TimeoutCode();
  answer_.slot = 0;  // No block has decided this outcome.
  Finish();
}

void Write::ExtendTimeout(Micros now) {
  call_deadline_ = timeouts().DeadlineAfter(now, timeouts().timeout);
  if (fence_) {
    fence_->ExtendTimeout(now);
  }
}

void Write::Finish() {
  if (request().client != 0) {
    session_->EndRequest(request(), answer_, now_);
  }
  End(answer_.status());
}

}  // namespace cairn::ops
