#include "api/ops/op.h"

namespace cairn::ops {

Step CompositeOp::Next(Micros now) {
  entries_.clear();
  while (!ended()) {
    if (now < paused_until_) {
      return {.kind = Step::Kind::kWait, .until = paused_until_};
    }
    if (child_ != nullptr) {
      const Step step = child_->Next(now);
      if (step.kind == Step::Kind::kCall || step.kind == Step::Kind::kWait) {
        return step;
      }
      if (step.kind == Step::Kind::kEnd) {
        const Status& outcome = std::exchange(child_, nullptr)->status();
        if (!outcome.ok() && !HandlesFailure(outcome)) {
          Fail(outcome);
          break;
        }
        // An injected fault fails a call at once, so without a pause the next attempt would spin.
        paused_until_ = outcome.reason() == Reason::kInjectedFault ? now + kRetryDelay : 0;
      }
    }
    Advance();
    if (std::exchange(has_output_, false)) {
      return {.kind = Step::Kind::kOutput};
    }
  }
  return {};
}

void CompositeOp::OnReply(api::ReplyBody reply) {
  if (child_ != nullptr) {
    child_->OnReply(std::move(reply));
  }
}

void CompositeOp::Cancel() {
  if (ended()) {
    return;
  }
  Status outcome = Status::Unavailable("the operation was cancelled");
  if (Op* const op = std::exchange(child_, nullptr)) {
    op->Cancel();
    // A write may already have been answered, before Advance has seen the answer.
    const Code code = op->status().code();
    if (code == Code::kUnknownOutcome || op->applied()) {
      outcome = Status::Unknown(outcome.message());
    }
  }
  Fail(outcome);
}

void CompositeOp::ExtendTimeout(Micros now) {
  if (child_ != nullptr) {
    child_->ExtendTimeout(now);
  }
}

void CompositeOp::Emit(std::vector<api::Entry> entries) {
  entries_ = std::move(entries);
  has_output_ = true;
}

void CompositeOp::Fail(const Status& failure) {
  // Codes other than kIntegrity and kOther would imply that nothing was applied.
  const bool is_misleading =
      applied() && failure.code() != Code::kIntegrity && failure.code() != Code::kOther;
  End(is_misleading ? Status(Code::kUnknownOutcome, failure.message(), failure.reason()) : failure);
}

void CompositeOp::Reset() {
  child_ = nullptr;
  entries_.clear();
  Reopen();
}

}  // namespace cairn::ops
