#include "node/background_commit.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <utility>

#include "base/common/check.h"
#include "base/system/clock.h"

namespace cairn::node {

BackgroundCommit::BackgroundCommit(storage::Ledger* ledger)
    : ledger_(ledger), event_fd_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  CAIRN_CHECK(event_fd_ >= 0, "a start has descriptors to spare");
}

BackgroundCommit::~BackgroundCommit() {
  ledger_->FinishCommit();
  ::close(event_fd_);
}

void BackgroundCommit::Begin(const replica::LedgerWrite& write, std::function<void()> after_sync) {
  start_time_ = system::MonotonicNow();
  ledger_->BeginCommit(write, [this, after_sync = std::move(after_sync)] {
    after_sync();
    duration_ = system::MonotonicNow() - start_time_;
    is_durable_ = true;
    (void)::eventfd_write(event_fd_, 1);
  });
}

Micros BackgroundCommit::Finish() {
  ledger_->FinishCommit();
  is_durable_ = false;
  return duration_;
}

void BackgroundCommit::Poll() {
  eventfd_t count = 0;
  (void)::eventfd_read(event_fd_, &count);
}

}  // namespace cairn::node
