#include "node/graceful_shutdown.h"

#include <spdlog/spdlog.h>

#include "base/system/log_context.h"

namespace cairn::node {
namespace {

// Both timeouts start at Begin. The first allows for a failed handover and the election after it.
constexpr Micros kHandoverTimeout = 900'000;
constexpr Micros kShutdownTimeout = 1'400'000;
// The client ports report when their replies are sent, but ZeroMQ does not, and it drops unsent
// peer messages on close. Calls that are still in transit also get their rejection in this time.
constexpr Micros kShutdownLinger = 50'000;

}  // namespace

void GracefulShutdown::Begin(Micros now) {
  step_ = Step::kHandingOver;
  start_time_ = now;
  was_leader_ = replica_->leading();
  replica_->Leave();
}

void GracefulShutdown::Poll(Micros now) {
  if (step_ == Step::kHandingOver &&
      (replica_->HasLeft() || now >= start_time_ + kHandoverTimeout)) {
    if (was_leader_ && !replica_->leading() && replica_->LeaderHint() != 0) {
      const system::ScopedLogPeers log_peer{replica_->LeaderHint()};
      spdlog::info("has handed over to node {} in {} ms", replica_->LeaderHint(),
                   (now - start_time_) / 1000);
    }
    service_->BeginShutdown();
    step_ = Step::kDraining;
    busy_at_ = now;
  }
  if (step_ == Step::kDraining) {
    busy_at_ = service_->HasOpenCalls() ? now : busy_at_;
    if (now >= busy_at_ + kShutdownLinger || now >= start_time_ + kShutdownTimeout) {
      step_ = Step::kDone;
    }
  }
}

}  // namespace cairn::node
