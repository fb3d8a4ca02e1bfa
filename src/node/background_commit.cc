#include "node/background_commit.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <utility>

#include "base/common/check.h"
#include "base/system/clock.h"

namespace cairn::node {

BackgroundCommit::BackgroundCommit(storage::Ledger* ledger)
    : ledger_(ledger), event_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  CAIRN_CHECK(event_ >= 0, "a start has descriptors to spare");
}

BackgroundCommit::~BackgroundCommit() {
  ledger_->FinishCommit();
  ::close(event_);
}

void BackgroundCommit::Begin(const replica::LedgerWrite& write, std::function<void()> after_sync) {
  began_ = system::MonotonicNow();
  ledger_->BeginCommit(write, [this, after_sync = std::move(after_sync)] {
    after_sync();
    took_ = system::MonotonicNow() - began_;
    is_durable_ = true;
    (void)::eventfd_write(event_, 1);
  });
}

Micros BackgroundCommit::Finish() {
  ledger_->FinishCommit();
  is_durable_ = false;
  return took_;
}

void BackgroundCommit::Look() {
  eventfd_t count = 0;
  (void)::eventfd_read(event_, &count);
}

}  // namespace cairn::node
