#include "api/ops/op.h"

namespace cairn::ops {

Step Compound::Next(Micros now) {
  entries_.clear();
  while (!ended()) {
    if (now < paused_until_) {
      return {.kind = Step::Kind::kWait, .until = paused_until_};
    }
    if (awaited_ != nullptr) {
      const Step step = awaited_->Next(now);
      if (step.kind == Step::Kind::kCall || step.kind == Step::Kind::kWait) {
        return step;
      }
      if (step.kind == Step::Kind::kEnd) {
        const Status& outcome = std::exchange(awaited_, nullptr)->status();
        if (!outcome.ok() && !Survives(outcome)) {
          Fail(outcome);
          break;
        }
        // An injected fault fails a call at once, so without a pause the next attempt would spin.
        paused_until_ = outcome.reason() == Reason::kInjectedFault ? now + kPause : 0;
      }
    }
    Advance();
    if (std::exchange(emits_, false)) {
      return {.kind = Step::Kind::kOutput};
    }
  }
  return {};
}

void Compound::Take(api::ReplyBody reply) {
  if (awaited_ != nullptr) {
    awaited_->Take(std::move(reply));
  }
}

void Compound::Cancel() {
  if (ended()) {
    return;
  }
  Status outcome = Status::Unavailable("the operation was cancelled");
  if (Op* const op = std::exchange(awaited_, nullptr)) {
    op->Cancel();
    // A write may already have been answered, before Advance has seen the answer.
    const Code code = op->status().code();
    if (code == Code::kUnknownOutcome || op->applied()) {
      outcome = Status::Unknown(outcome.message());
    }
  }
  Fail(outcome);
}

void Compound::ExtendTimeout(Micros now) {
  if (awaited_ != nullptr) {
    awaited_->ExtendTimeout(now);
  }
}

void Compound::Emit(std::vector<api::Entry> entries) {
  entries_ = std::move(entries);
  emits_ = true;
}

void Compound::Fail(const Status& failure) {
  // Codes other than kIntegrity and kOther would imply that nothing was applied.
  const bool misleads =
      applied() && failure.code() != Code::kIntegrity && failure.code() != Code::kOther;
  End(misleads ? Status(Code::kUnknownOutcome, failure.message(), failure.reason()) : failure);
}

void Compound::Reset() {
  awaited_ = nullptr;
  entries_.clear();
  Reopen();
}

}  // namespace cairn::ops
