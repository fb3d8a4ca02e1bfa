#include "api/ops/delete_range.h"

#include "api/ops/overlay.h"

namespace cairn::ops {
namespace {

/// Keys in one step, unless their values are too large for that.
constexpr std::uint64_t kKeysInAStep = 1000;

}  // namespace

DeleteRange::DeleteRange(Session* session, api::TxnDelete what, Steps steps, const Terms& terms)
    : Compound(terms),
      session_(session),
      what_(std::move(what)),
      how_(what_.keys.to ? steps : Steps::kNone),
      keys_a_step_(kKeysInAStep) {}

bool DeleteRange::applied() const { return steps_ > 0 || (transact_ && transact_->applied()); }

void DeleteRange::Restart() {
  Reset();
  if (phase_ == Phase::kWhole) {
    transact_->Restart();
    Await(transact_.get());
  } else {
    scan_.reset();
    next_gone_ = 0;
  }
}

bool DeleteRange::Survives(const Status& /*failure*/) const {
  return phase_ == Phase::kWhole || phase_ == Phase::kDeleting;
}

void DeleteRange::Advance() {
  switch (phase_) {
    case Phase::kNew:
      return in_steps() ? Measure() : Delete(Phase::kWhole, what_);
    case Phase::kWhole:
      return TakeWhole();
    case Phase::kMeasuring:
      if (scan_->entries().empty()) {
        Delete(Phase::kDeleting,
               {.keys = {what_.keys.from, scan_->summary().next.value_or(EndOf(what_.keys))}});
      }
      return;
    case Phase::kDeleting:
      return TakeStep();
    case Phase::kReading:
      return ReadGone();
  }
}

void DeleteRange::Delete(Phase phase, api::TxnDelete what) {
  phase_ = phase;
  api::Transaction transaction;
  transaction.then.emplace_back(std::move(what));
  transact_ =
      std::make_unique<Transact>(session_, std::move(transaction), std::vector<Shape>(), terms());
  Await(transact_.get());
}

void DeleteRange::Measure() {
  phase_ = Phase::kMeasuring;
  scan_ = std::make_unique<Scan>(
      Query{.from = what_.keys.from,
            .to = EndOf(what_.keys),
            .shape = {.limit = keys_a_step_, .keys_only = true, .finds_next = true}},
      terms());
  Await(scan_.get());
}

void DeleteRange::TakeWhole() {
  answer_ = transact_->answer();
  steps_ = transact_->applied() ? 1 : 0;
  deleted_ = transact_->piece().count;
  if (!transact_->entries().empty()) {
    return Emit(std::exchange(transact_->entries(), {}));
  }
  if (answer_.code == Code::kTooLarge && how_ == Steps::kIfNeeded) {
    how_ = Steps::kAlways;
    Measure();
  } else if (transact_->ended()) {
    End(transact_->status());
  }
}

void DeleteRange::TakeStep() {
  if (!transact_->ended()) {
    return;
  }
  answer_ = transact_->answer();
  if (answer_.code == Code::kTooLarge && keys_a_step_ > 1) {
    keys_a_step_ /= 2;
    return Measure();
  }
  const bool is_known = transact_->status().ok();
  if (!transact_->applied() || (!is_known && what_.previous)) {
    return Fail(transact_->status());
  }
  const Summary& measured = scan_->summary();
  const std::uint64_t count = is_known ? transact_->piece().count : measured.returned;
  deleted_ += count;
  ++steps_;
  const std::string end = measured.next.value_or(EndOf(what_.keys));
  if (what_.previous && count > 0) {
    gone_.push_back({what_.keys.from, end, answer_.revision});
  }
  what_.keys.from = end;
  if (measured.next) {
    return Measure();
  }
  phase_ = Phase::kReading;
  scan_.reset();
}

void DeleteRange::ReadGone() {
  if (scan_ && !scan_->entries().empty()) {
    return Emit(std::exchange(scan_->entries(), {}));
  }
  if (next_gone_ == gone_.size()) {
    return End({});
  }
  const Gone& gone = gone_[next_gone_++];
  scan_ = std::make_unique<Scan>(
      Query{.from = gone.from, .to = gone.to, .revision = gone.revision - 1, .goes_on = true},
      terms());
  Await(scan_.get());
}

}  // namespace cairn::ops
