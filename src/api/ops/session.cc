#include "api/ops/session.h"

#include <algorithm>
#include <utility>

#include "base/common/limits.h"

namespace cairn::ops {

bool WasRecorded(const api::Answer& outcome) {
  switch (outcome.code) {
    case Code::kOk:
      return true;
    case Code::kNotFound:
    case Code::kConditionFailed:
    case Code::kTooLarge:
    case Code::kNoLease:
    case Code::kCompacted:
    case Code::kFutureRevision:
      return outcome.slot > 0;
    default:
      return false;
  }
}

Session::Session(std::function<std::uint64_t()> random, Base base)
    : random_(std::move(random)), by_hello_(base == Base::kByHello) {
  Renew();
}

void Session::Renew() {
  for (id_ = 0; id_ == 0;) {
    id_ = random_();
  }
  next_ = 1;
  base_.reset();
  refused_ = false;
  abandoned_ = 0;
  open_.clear();
}

bool Session::IsDue(Micros now) const {
  return open_.empty() && next_ > 1 && (refused_ || now > last_use_ + kSessionIdle);
}

bool Session::Freshen(Micros now) {
  const bool is_spent = IsSpent(now);
  if (is_spent) {
    Renew();
  }
  return is_spent;
}

bool Session::NeedsFence(Micros now) const { return abandoned_ != 0 && IsDue(now); }

void Session::Learn(Slot decided) { base_ = std::min(base_.value_or(decided), decided); }

void Session::Stamp(Request* request, Slot decided) {
  const bool is_own = request->client == id_;
  if (is_own) {
    Learn(decided);
  }
  request->session_base = is_own ? base_.value_or(0) : std::min(request->session_base, decided);
}

bool Session::Number(Request* request, Micros now) {
  if (!open_.empty() && (open_.front() < abandoned_ || next_ - open_.front() >= kMaxOpenRequests)) {
    return false;
  }
  open_.push_back(next_);
  last_use_ = now;
  request->client = id_;
  request->sequence = next_++;
  request->first_open = open_.front();
  request->session_base = base_.value_or(0);
  return true;
}

void Session::End(const Request& request, const api::Answer& outcome, Micros now) {
  const auto open = std::ranges::lower_bound(open_, request.sequence);
  if (request.client != id_ || open == open_.end() || *open != request.sequence) {
    return;
  }
  open_.erase(open);
  last_use_ = std::max(last_use_, now);
  if (WasRecorded(outcome)) {
    refused_ = false;
    abandoned_ = request.first_open > abandoned_ ? 0 : abandoned_;
  } else if (outcome.code == Code::kFull) {
    refused_ = true;
  } else if (outcome.code == Code::kUnknownOutcome && outcome.slot > 0) {
    Renew();  // The cluster has evicted the session, and will apply none of its requests.
  } else if (outcome.code == Code::kUnknownOutcome) {
    abandoned_ = std::max(abandoned_, request.sequence);
  }
}

}  // namespace cairn::ops
