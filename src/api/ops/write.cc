#include "api/ops/write.h"

#include <algorithm>

#include "api/transaction_format.h"

namespace cairn::ops {
namespace {

/// A write that waits for a sequence number polls after half its wait so far, within these bounds.
constexpr Micros kShortestLook = 500;
constexpr Micros kLongestLook = 10'000;

}  // namespace

Write::Write(Session* session, Request request, const Terms& terms)
    : Op(terms), session_(session), call_(api::Write{std::move(request)}) {
  this->request().client = 0;
}

Write::~Write() { Write::Cancel(); }

bool Write::applied() const { return ended() && WasRecorded(answer_); }

bool Write::Number(Micros now) {
  if (request().client != 0) {
    return true;
  }
  (void)session_->Freshen(now);
  now_ = now;
  return session_->Number(&request(), now);
}

void Write::Stamp(Slot decided) {
  if (!sent_.Doubtful()) {
    session_->Stamp(&request(), decided);
  }
}

void Write::Sent(Micros now) {
  sent_.Sent();
  phase_ = Phase::kOpen;
  now_ = sent_at_ = now;
}

Step Write::Next(Micros now) {
  now_ = now;
  if (now >= terms().deadline) {
    Cancel();
  }
  if (ended()) {
    return {};
  }
  if (phase_ == Phase::kNew || phase_ == Phase::kPreparing) {
    return Prepare(now);
  }
  if (phase_ == Phase::kRefused) {
    phase_ = Phase::kPausing;
    again_ = now + kPause;
    // Don't retry if the refusal could come too late: that would make a certain outcome unknown.
    const Micros refusal_time = now - std::min(now, sent_at_);
    if (sent_.SurelyRefused() && again_ + refusal_time + refusal_time / 4 >= until_) {
      again_ = until_;
    }
  }
  if (std::max(now, again_) >= until_) {
    Cancel();
    return {};
  }
  if (phase_ == Phase::kOpen || now < again_) {
    return {.kind = Step::Kind::kWait, .until = phase_ == Phase::kOpen ? until_ : again_};
  }
  Sent(now);
  return {.kind = Step::Kind::kCall, .call = &call_, .until = until_};
}

Step Write::Prepare(Micros now) {
  if (std::exchange(phase_, Phase::kPreparing) == Phase::kNew) {
    began_ = now;
    until_ = terms().Limit(now, terms().patience);
    if (!is_fence_ && session_->NeedsFence(now)) {
      fence_ = std::make_unique<Write>(
          session_, Request{.op = cairn::Op::kTxn, .value = api::EncodeTransaction({})}, terms());
      fence_->is_fence_ = true;
    }
  }
  if (fence_) {
    if (const Step step = fence_->Next(now); !fence_->ended()) {
      return step;
    }
    // The fence holds if it was decided, even as the request of an evicted session.
    const api::Answer fenced = std::move(fence_->answer());
    fence_.reset();
    const bool is_unknown = fenced.code == Code::kUnknownOutcome;
    if (fenced.code != Code::kOk && !(is_unknown && fenced.slot > 0)) {
      return Refuse(is_unknown ? Status::Unavailable(kNoAnswer) : fenced.status());
    }
  }
  (void)session_->Freshen(now);
  if (session_->NeedsHello()) {
    if (!hello_) {
      hello_ = std::make_unique<Call>(api::Hello{}, terms());
    }
    if (const Step step = hello_->Next(now); !hello_->ended()) {
      return step;
    }
    const auto* welcome = std::get_if<api::Welcome>(&hello_->reply());
    if (welcome == nullptr) {
      return Refuse(hello_->status().ok() ? Status::Unavailable(kNoAnswer) : hello_->status());
    }
    session_->Learn(welcome->decided);
  }
  hello_.reset();
  if (!Number(now)) {
    const Micros look = now + std::clamp((now - began_) / 2, kShortestLook, kLongestLook);
    return look < until_
               ? Step{.kind = Step::Kind::kWait, .until = look}
               : Refuse(Status::Unavailable("earlier writes of this client are still open"));
  }
  until_ = terms().Limit(now, terms().patience);
  Sent(now);
  return {.kind = Step::Kind::kCall, .call = &call_, .until = until_};
}

Step Write::Refuse(const Status& why) {
  answer_ = api::AnswerOf(why);
  Finish();
  return {};
}

void Write::Take(api::ReplyBody reply) {
  if (ended() || phase_ == Phase::kNew) {
    return;
  }
  if (phase_ == Phase::kPreparing) {
    if (Op* const first = fence_ ? static_cast<Op*>(fence_.get()) : hello_.get()) {
      first->Take(std::move(reply));
    }
    return;
  }
  auto* const answer = std::get_if<api::Answer>(&reply);
  answer_ =
      answer != nullptr
          ? std::move(*answer)
          : api::Answer{Code::kUnknownOutcome, "the node gave an answer of another kind", 0, {}};
  if (sent_.Settles(answer_)) {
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
  if (phase_ != Phase::kRefused && phase_ != Phase::kPausing) {
    answer_.message = kNoAnswer;
    answer_.message += sent_.Doubtful()
                           ? ": the write may be applied now or later; repeat it only if it has a "
                             "condition or if two copies do no harm"
                           : "";
  }
  answer_.code = sent_.Unsettled();
  answer_.slot = 0;  // No block has decided this outcome.
  Finish();
}

void Write::ExtendTimeout(Micros now) {
  until_ = terms().Limit(now, terms().patience);
  if (fence_) {
    fence_->ExtendTimeout(now);
  }
}

void Write::Finish() {
  if (request().client != 0) {
    session_->End(request(), answer_, now_);
  }
  End(answer_.status());
}

}  // namespace cairn::ops
