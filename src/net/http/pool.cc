#include "net/http/pool.h"

#include <algorithm>
#include <utility>

namespace cairn::net::http {

bool Pool::Share::full() const {
  constexpr std::size_t kOwnBytes = 4096;
  return used > kOwnBytes && (used > pool->limit_ / 2 || pool->used_ > pool->limit_);
}

bool Pool::Share::is_in_the_way() const {
  const std::size_t largest = pool->limit_ / 4;  // the cap on a reservation in Grant
  return used > 0 && pool->used_ + largest > pool->limit_ &&
         std::ranges::any_of(pool->waiters_,
                             [this](const auto& waiter) { return waiter.claim->share_ != this; });
}

void Pool::Claim::Set(std::size_t bytes) {
  if (bytes == bytes_) {
    return;
  }
  share_->used += bytes - bytes_;
  share_->pool->used_ += bytes - bytes_;
  if (bytes < std::exchange(bytes_, bytes)) {
    share_->pool->GrantSoon();
  }
}

void Pool::Claim::Await(std::size_t bytes, Loop::Job granted) {
  StopWaiting();
  Pool* const pool = share_->pool;
  place_ = pool->waiters_.insert(pool->waiters_.end(), {this, bytes, std::move(granted)});
  pool->GrantSoon();
}

void Pool::Claim::StopWaiting() {
  if (place_) {
    share_->pool->waiters_.erase(*std::exchange(place_, std::nullopt));
    share_->pool->GrantSoon();
  }
}

void Pool::Claim::Drop() {
  StopWaiting();
  Set(0);
}

void Pool::GrantSoon() {
  if (!waiters_.empty() && !std::exchange(grants_soon_, true)) {
    loop_->Defer([this] { Grant(); });
  }
}

void Pool::Grant() {
  grants_soon_ = false;
  for (auto one = waiters_.begin(); one != waiters_.end();) {
    Claim* const claim = one->claim;
    // Without this cap, a large reservation would never fit.
    const std::size_t bytes = std::min(one->bytes, limit_ / 4);
    if (claim->share_->used + bytes > limit_ / 2) {
      ++one;  // It waits for its own connection, and must not block others.
      continue;
    }
    if (used_ + bytes > limit_) {
      return;
    }
    claim->Set(claim->bytes_ + one->bytes);
    claim->place_.reset();
    one->granted();
    one = waiters_.erase(one);
  }
}

}  // namespace cairn::net::http
