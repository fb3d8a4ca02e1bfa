#include "node/departure.h"

#include <spdlog/spdlog.h>

#include "base/system/log_context.h"

namespace cairn::node {
namespace {

// Both timeouts start at Begin. The first allows for a failed handover and the election after it.
constexpr Micros kHandedOverWithin = 900'000;
constexpr Micros kDepartedWithin = 1'400'000;
// The client ports report when their replies are sent, but ZeroMQ does not, and it drops unsent
// peer messages on close. Calls that are still in transit also get their rejection in this time.
constexpr Micros kForLastReplies = 50'000;

}  // namespace

void Departure::Begin(Micros now) {
  step_ = Step::kHandingOver;
  began_ = now;
  led_ = replica_->leading();
  replica_->Leave();
}

void Departure::Look(Micros now) {
  if (step_ == Step::kHandingOver && (replica_->HasLeft() || now >= began_ + kHandedOverWithin)) {
    if (led_ && !replica_->leading() && replica_->LeaderHint() != 0) {
      const system::LogPeer about{replica_->LeaderHint()};
      spdlog::info("has handed over to node {} in {} ms", replica_->LeaderHint(),
                   (now - began_) / 1000);
    }
    service_->Leave();
    step_ = Step::kFinishing;
    busy_at_ = now;
  }
  if (step_ == Step::kFinishing) {
    busy_at_ = service_->HasOpenCalls() ? now : busy_at_;
    if (now >= busy_at_ + kForLastReplies || now >= began_ + kDepartedWithin) {
      step_ = Step::kOver;
    }
  }
}

}  // namespace cairn::node
