#include "net/http/memory_budget.h"

#include <algorithm>
#include <utility>

namespace cairn::net::http {

bool MemoryBudget::Share::full() const {
  constexpr std::size_t kGuaranteedBytes = 4096;
  return used > kGuaranteedBytes && (used > budget->limit_ / 2 || budget->used_ > budget->limit_);
}

bool MemoryBudget::Share::HasSpare(std::size_t bytes) const {
  return used + bytes <= budget->limit_ / 4 && budget->used_ + bytes <= budget->limit_ / 2;
}

bool MemoryBudget::Share::blocks_others() const {
  const std::size_t largest = budget->limit_ / 4;  // the cap on a reservation in Grant
  return used > 0 && budget->used_ + largest > budget->limit_ &&
         std::ranges::any_of(budget->waiters_,
                             [this](const auto& waiter) { return waiter.claim->share_ != this; });
}

void MemoryBudget::Claim::Set(std::size_t bytes) {
  if (bytes == bytes_) {
    return;
  }
  share_->used += bytes - bytes_;
  share_->budget->used_ += bytes - bytes_;
  if (bytes < std::exchange(bytes_, bytes)) {
    share_->budget->ScheduleGrant();
  }
}

void MemoryBudget::Claim::Await(std::size_t bytes, Loop::Job on_granted) {
  StopWaiting();
  MemoryBudget* const budget = share_->budget;
  position_ = budget->waiters_.insert(budget->waiters_.end(), {this, bytes, std::move(on_granted)});
  budget->ScheduleGrant();
}

void MemoryBudget::Claim::StopWaiting() {
  if (position_) {
    share_->budget->waiters_.erase(*std::exchange(position_, std::nullopt));
    share_->budget->ScheduleGrant();
  }
}

void MemoryBudget::Claim::Drop() {
  StopWaiting();
  Set(0);
}

void MemoryBudget::ScheduleGrant() {
  if (!waiters_.empty() && !std::exchange(grant_scheduled_, true)) {
    loop_->Defer([this] { Grant(); });
  }
}

void MemoryBudget::Grant() {
  grant_scheduled_ = false;
  for (auto waiter = waiters_.begin(); waiter != waiters_.end();) {
    Claim* const claim = waiter->claim;
    // Without this cap, a large reservation would never fit.
    const std::size_t bytes = std::min(waiter->bytes, limit_ / 4);
    if (claim->share_->used + bytes > limit_ / 2) {
      ++waiter;  // It waits for its own connection, and must not block others.
      continue;
    }
    if (used_ + bytes > limit_) {
      return;
    }
    claim->Set(claim->bytes_ + waiter->bytes);
    claim->position_.reset();
    waiter->on_granted();
    waiter = waiters_.erase(waiter);
  }
}

}  // namespace cairn::net::http
