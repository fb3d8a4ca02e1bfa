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

Session::Session(std::function<std::uint64_t()> random, BaseSource base_source)
    : random_(std::move(random)), by_hello_(base_source == BaseSource::kByHello) {
  Renew();
}

void Session::Renew() {
  for (id_ = 0; id_ == 0;) {
    id_ = random_();
  }
  next_sequence_ = 1;
  base_.reset();
  refused_ = false;
  abandoned_ = 0;
  in_flight_.clear();
}

bool Session::IsRenewalDue(Micros now) const {
  return in_flight_.empty() && next_sequence_ > 1 &&
         (refused_ || now > last_use_ + kSessionIdleTimeout);
}

bool Session::RenewIfExpired(Micros now) {
  const bool is_expired = IsExpired(now);
  if (is_expired) {
    Renew();
  }
  return is_expired;
}

bool Session::NeedsFence(Micros now) const { return abandoned_ != 0 && IsRenewalDue(now); }

void Session::LowerBase(Slot decided) { base_ = std::min(base_.value_or(decided), decided); }

void Session::StampBase(Request* request, Slot decided) {
  const bool is_own = request->client == id_;
  if (is_own) {
    LowerBase(decided);
  }
  request->session_base = is_own ? base_.value_or(0) : std::min(request->session_base, decided);
}

bool Session::AssignSequence(Request* request, Micros now) {
  if (!in_flight_.empty() && (in_flight_.front() < abandoned_ ||
                              next_sequence_ - in_flight_.front() >= kMaxOpenRequests)) {
    return false;
  }
  in_flight_.push_back(next_sequence_);
  last_use_ = now;
  request->client = id_;
  request->sequence = next_sequence_++;
  request->first_open = in_flight_.front();
  request->session_base = base_.value_or(0);
  return true;
}

void Session::EndRequest(const Request& request, const api::Answer& outcome, Micros now) {
  const auto it = std::ranges::lower_bound(in_flight_, request.sequence);
  if (request.client != id_ || it == in_flight_.end() || *it != request.sequence) {
    return;
  }
  in_flight_.erase(it);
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
