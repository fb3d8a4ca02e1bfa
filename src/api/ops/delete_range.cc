#include "api/ops/delete_range.h"

#include <utility>

namespace cairn::ops {

DeleteRange::DeleteRange(Session* session, api::TxnDelete del, const Timeouts& timeouts)
    : CompositeOp(timeouts), transact_(session, {.then = {std::move(del)}}, {}, timeouts) {
  Await(&transact_);
}

void DeleteRange::Restart() {
  Reset();
  transact_.Restart();
  Await(&transact_);
}

void DeleteRange::Advance() {
  if (!transact_.entries().empty()) {
    Emit(std::exchange(transact_.entries(), {}));
  } else if (transact_.ended()) {
    End(transact_.status());
  }
}

}  // namespace cairn::ops
