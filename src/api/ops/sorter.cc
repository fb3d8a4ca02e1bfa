#include "api/ops/sorter.h"

#include <algorithm>

#include "api/ops/overlay.h"
#include "base/common/limits.h"

namespace cairn::ops {
namespace {

/// Up to this limit, a second call for the values is cheaper than reading all values may be.
constexpr std::uint64_t kFewValues = 16;
constexpr std::size_t kKeysOfACall = 256;

}  // namespace

Sorter::Sorter(Query query, const Terms& terms)
    : Source(std::move(query), terms),
      heads_only_(shape().sort != SortBy::kValue &&
                  (shape().keys_only || (shape().limit != 0 && shape().limit <= kFewValues))) {}

void Sorter::Advance() {
  switch (phase_) {
    case Phase::kNew: {
      phase_ = Phase::kPassing;
      const Shape how{.keys_only = heads_only_, .counts = true, .filter = shape().filter};
      return Await(&read_.emplace(Within(query().from, query().to, how), terms()));
    }
    case Phase::kPassing:
      if (read_->entries().empty()) {
        return EndPass();
      }
      for (api::Entry& entry : std::exchange(read_->entries(), {})) {
        Keep(std::move(entry));
      }
      return;
    case Phase::kLoading:
      return TakeValues();
    case Phase::kHandingOut:
      return HandOut();
  }
}

void Sorter::Keep(api::Entry entry) {
  if ((done_ && !Precedes(shape(), *done_, entry)) ||
      (left_out_ && !Precedes(shape(), entry, *left_out_))) {
    return;
  }
  if (heads_only_) {
    std::string().swap(entry.value);
  }
  bytes_ += BytesOf(entry);
  kept_.push_back(std::move(entry));
  std::ranges::push_heap(kept_, Order());
  if (bytes_ > query().memory && !heads_only_ && shape().sort != SortBy::kValue) {
    heads_only_ = true;
    read_->DropValues();
    for (api::Entry& kept : kept_) {
      bytes_ -= std::exchange(kept.value, {}).size();
    }
  }
  const auto too_many = [this] {
    return shape().limit != 0 && kept_.size() > shape().limit - summary().returned;
  };
  while (kept_.size() > 1 && (bytes_ > query().memory || too_many())) {
    std::ranges::pop_heap(kept_, Order());
    bytes_ -= BytesOf(kept_.back());
    left_out_ = std::move(kept_.back());
    kept_.pop_back();
  }
}

void Sorter::EndPass() {
  Pin(read_->summary().revision, read_->summary().slot);
  found().count = read_->summary().count;
  std::ranges::sort_heap(kept_, Order());
  if (left_out_) {
    done_ = kept_.back();
  }
  phase_ = Phase::kHandingOut;
}

void Sorter::HandOut() {
  if (next_ == kept_.size()) {
    if (left_out_ && IsFull()) {
      LeaveOut(left_out_->key);
    }
    if (!left_out_ || IsFull()) {
      return End({});
    }
    kept_.clear();
    left_out_.reset();
    next_ = bytes_ = 0;
    phase_ = Phase::kNew;
    return;
  }
  if (heads_only_ && !shape().keys_only) {
    return LoadValues();
  }
  std::vector<api::Entry> part;
  for (std::size_t bytes = 0; next_ < kept_.size() && bytes < kMaxRangeBytes;) {
    api::Entry& entry = part.emplace_back(std::move(kept_[next_++]));
    if (shape().keys_only) {
      entry.value.clear();
    }
    bytes += BytesOf(entry);
  }
  found().returned += part.size();
  Emit(std::move(part));
}

void Sorter::LoadValues() {
  api::RangeCall call{.from = query().from,
                      .to = query().to,
                      .stale = query().stale,
                      .view = api::View::kAt,
                      .revision = query().revision,
                      .goes_on = true};
  const std::size_t most = query().overlay ? 1 : kKeysOfACall;  // An overlay applies to a range.
  for (std::size_t i = next_; i < kept_.size() && call.keys.size() < most; ++i) {
    call.keys.push_back(kept_[i].key);
  }
  phase_ = Phase::kLoading;
  Await(&load_.emplace(std::move(call), terms()));
}

void Sorter::TakeValues() {
  api::RangePart& part = load_->part();
  if (const std::string& key = kept_[next_].key; query().overlay) {
    query().overlay->Apply(key, api::KeyAfter(key), /*keys_only=*/false, &part.entries);
  }
  next_ += part.count;
  found().returned += part.count;
  phase_ = Phase::kHandingOut;
  Emit(std::move(part.entries));
}

}  // namespace cairn::ops
