#include "client/op_driver.h"

#include <utility>

#include "api/operation.h"

namespace cairn::client {

void OpDriver::Run(Callback<ops::Step> done, bool is_stale) {
  done_ = std::move(done);
  is_stale_ = is_stale;
  Advance();
}

void OpDriver::Advance() {
  const ops::Step step = op_->Next(loop_->now());
  if (is_stale_ || step.kind == ops::Step::Kind::kOutput || step.kind == ops::Step::Kind::kEnd) {
    return std::exchange(done_, nullptr)(step);
  }
  if (step.kind == ops::Step::Kind::kWait) {
    return loop_->At(step.until, [this] { Advance(); });
  }
  Options options = options_;
  options.preferred = first_ = NextPreferredNode(options_, loop_->links, first_, last_);
  const auto* const write = std::get_if<api::Write>(step.call);
  StartExchange(
      loop_, options, write == nullptr ? "get" : api::NameOf(write->request.op), step.call,
      [this, call = step.call](OperationResult result) {
        Deliver(*call, std::move(result));
        Advance();
      },
      position_);
}

void OpDriver::Deliver(const api::CallBody& call, OperationResult result) {
  last_ = std::move(result);
  if (const auto* write = std::get_if<api::Write>(&call);
      write != nullptr && last_write != nullptr && last_.ok()) {
    const Request& request = write->request;
    *last_write = {.slot = last_.slot,
                   .key = request.key,
                   .client = request.client,
                   .sequence = request.sequence};
  }
  if (last_.ok() && std::holds_alternative<api::RangeCall>(call)) {
    op_->OnReply(std::exchange(last_.range, {}));
  } else {
    op_->OnReply(api::Answer{last_.code, last_.message, last_.slot, std::exchange(last_.value, {}),
                             last_.leader, last_.revision, api::ChangeRefusal::kNone,
                             last_.reason});
  }
}

OperationResult OpDriver::TakeResult() {
  if (op_->ended()) {
    last_.code = op_->status().code();
    last_.message = op_->status().message();
    last_.reason = op_->status().reason();
  }
  return std::move(last_);
}

}  // namespace cairn::client
