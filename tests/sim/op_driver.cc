#include "sim/op_driver.h"

#include <algorithm>
#include <utility>

#include "api/ops/call.h"
#include "api/transaction_format.h"

namespace cairn::sim {

void OpDriver::Run(std::shared_ptr<ops::Op> op, std::function<void()> on_output,
                   std::function<void()> on_end) {
  op_ = std::move(op);
  on_output_ = std::move(on_output);
  on_end_ = std::move(on_end);
  sent_.reset();
  cancelled_ = false;
  if (random_->Chance(0.2)) {
    CancelAfter(random_->Below(random_->Chance(0.5) ? 5'000 : 300'000));
  }
  Pump();
}

void OpDriver::CancelAfter(Micros delay) {
  world_->At(world_->now() + delay, [this, run = runs_] {
    if (run == runs_) {
      world_->Note(Situation::kOpCancelled);
      cancelled_ = true;
      op_->Cancel();
      Pump();
    }
  });
}

void OpDriver::Pump() {
  ++pumps_;
  const ops::Step step = op_->Next(now());
  switch (step.kind) {
    case ops::Step::Kind::kCall:
      if (cancelled_) {
        world_->Fail("an op sends a call after it was cancelled");
      }
      Send(*step.call);
      return PumpAt(step.until - *ahead_);
    case ops::Step::Kind::kWait:
      return PumpAt(step.until - *ahead_);
    case ops::Step::Kind::kOutput:
      on_output_();
      // The consumer takes its time, and others write meanwhile.
      return PumpAt(world_->now() + random_->Below(random_->Chance(0.8) ? 100 : 20'000));
    case ops::Step::Kind::kEnd:
      break;
  }
  ++runs_;
  ++calls_;
  const std::shared_ptr<ops::Op> ended = std::exchange(op_, nullptr);
  std::exchange(on_end_, nullptr)();
}

void OpDriver::PumpAt(Micros time) {
  world_->At(time, [this, pump = pumps_] {
    if (pump == pumps_) {
      Pump();
    }
  });
}

void OpDriver::Send(api::CallBody call) {
  const auto* write = std::get_if<api::Write>(&call);
  const bool is_txn = write != nullptr && write->request.op == Op::kTxn;
  if (is_txn && write->request.value == api::EncodeTransaction({})) {
    world_->Note(Situation::kSessionFenced);
  } else if (write != nullptr) {
    sent_ = write->request;
  }
  node_ = world_->Up(node_) && random_->Chance(0.9) ? node_ : AnyNode();
  const Micros held = write != nullptr && random_->Chance(0.1) ? random_->Below(kSecond) : 0;
  const auto on_reply = [this, is_txn, id = ++calls_](api::ReplyBody reply) {
    if (id != calls_) {
      return;
    }
    ++calls_;
    if (auto* answer = std::get_if<api::Answer>(&reply); answer != nullptr && is_txn) {
      CutResult(answer);
    }
    // The pause after a refusal is short, and a cancellation at any time seldom meets it.
    if (const auto* answer = std::get_if<api::Answer>(&reply);
        answer != nullptr && answer->code == Code::kUnavailable && random_->Chance(0.3)) {
      CancelAfter(random_->Below(ops::kRetryDelay));
    }
    op_->OnReply(std::move(reply));
    Pump();
  };
  world_->At(world_->now() + held,
             [this, node = node_, body = std::move(call), on_reply, held, drops = drops_] {
               if (held == 0 || drops == drops_) {
                 doors_->Ask(node, body, on_reply);
               }
             });
}

void OpDriver::CutResult(api::Answer* answer) {
  const Result<api::TxnResult> whole = api::DecodeResult(answer->value);
  if (!whole.ok() || random_->Chance(0.2)) {
    if (whole.ok()) {
      world_->Note(Situation::kResultLost);
    }
    answer->value.clear();
    return;
  }
  api::TxnResult result = whole.value();
  for (api::TxnPart& part : result.parts) {
    if (!part.entries.empty() && random_->Chance(0.7)) {
      part.entries.resize(random_->Below(part.entries.size()));
      part.more = true;
      world_->Note(Situation::kResultCut);
    }
  }
  answer->value = api::EncodeResult(result);
}

}  // namespace cairn::sim
