#include "api/ops/sorted_scan.h"

#include <algorithm>

#include "api/ops/overlay.h"
#include "base/common/limits.h"

namespace cairn::ops {
namespace {

/// Up to this limit, a second call for the values is cheaper than reading all values may be.
constexpr std::uint64_t kMaxLimitToDeferValues = 16;
constexpr std::size_t kMaxKeysPerCall = 256;

}  // namespace

SortedScan::SortedScan(ScanQuery query, const Timeouts& timeouts)
    : ScanStrategy(std::move(query), timeouts),
      skips_values_(
          shape().sort != SortBy::kValue &&
          (shape().keys_only || (shape().limit != 0 && shape().limit <= kMaxLimitToDeferValues))) {}

void SortedScan::Advance() {
  switch (phase_) {
    case Phase::kNew: {
      phase_ = Phase::kScanning;
      const ScanShape read_shape{
          .keys_only = skips_values_, .wants_count = true, .filter = shape().filter};
      return Await(&forward_.emplace(Subquery(query().from, query().to, read_shape), timeouts()));
    }
    case Phase::kScanning:
      if (forward_->entries().empty()) {
        return EndPass();
      }
      for (api::Entry& entry : std::exchange(forward_->entries(), {})) {
        BufferEntry(std::move(entry));
      }
      return;
    case Phase::kLoading:
      return OnValues();
    case Phase::kEmitting:
      return EmitPart();
  }
}

void SortedScan::BufferEntry(api::Entry entry) {
  if ((resume_after_ && !Precedes(shape(), *resume_after_, entry)) ||
      (first_omitted_ && !Precedes(shape(), entry, *first_omitted_))) {
    return;
  }
  if (skips_values_) {
    std::string().swap(entry.value);
  }
  buffered_bytes_ += EntryBytes(entry);
  buffer_.push_back(std::move(entry));
  std::ranges::push_heap(buffer_, Comparator());
  if (buffered_bytes_ > query().max_buffer_bytes && !skips_values_ &&
      shape().sort != SortBy::kValue) {
    skips_values_ = true;
    forward_->DropValues();
    for (api::Entry& buffered : buffer_) {
      buffered_bytes_ -= std::exchange(buffered.value, {}).size();
    }
  }
  const auto too_many = [this] {
    return shape().limit != 0 && buffer_.size() > shape().limit - summary().returned;
  };
  while (buffer_.size() > 1 && (buffered_bytes_ > query().max_buffer_bytes || too_many())) {
    std::ranges::pop_heap(buffer_, Comparator());
    buffered_bytes_ -= EntryBytes(buffer_.back());
    first_omitted_ = std::move(buffer_.back());
    buffer_.pop_back();
  }
}

void SortedScan::EndPass() {
  PinRevision(forward_->summary().revision, forward_->summary().slot);
  mutable_summary().count = forward_->summary().count;
  std::ranges::sort_heap(buffer_, Comparator());
  if (first_omitted_) {
    resume_after_ = buffer_.back();
  }
  phase_ = Phase::kEmitting;
}

void SortedScan::EmitPart() {
  if (next_ == buffer_.size()) {
    if (first_omitted_ && IsAtLimit()) {
      RecordOmitted(first_omitted_->key);
    }
    if (!first_omitted_ || IsAtLimit()) {
      return End({});
    }
    buffer_.clear();
    first_omitted_.reset();
    next_ = buffered_bytes_ = 0;
    phase_ = Phase::kNew;
    return;
  }
  if (skips_values_ && !shape().keys_only) {
    return LoadValues();
  }
  std::vector<api::Entry> part;
  for (std::size_t bytes = 0; next_ < buffer_.size() && bytes < kMaxRangeBytes;) {
    api::Entry& entry = part.emplace_back(std::move(buffer_[next_++]));
    if (shape().keys_only) {
      entry.value.clear();
    }
    bytes += EntryBytes(entry);
  }
  mutable_summary().returned += part.size();
  Emit(std::move(part));
}

void SortedScan::LoadValues() {
  api::RangeCall call{.from = query().from,
                      .to = query().to,
                      .stale = query().stale,
                      .view = api::View::kAt,
                      .revision = query().revision,
                      .is_continuation = true};
  const std::size_t max_keys =
      query().overlay ? 1 : kMaxKeysPerCall;  // An overlay applies to a range.
  for (std::size_t i = next_; i < buffer_.size() && call.keys.size() < max_keys; ++i) {
    call.keys.push_back(buffer_[i].key);
  }
  phase_ = Phase::kLoading;
  Await(&values_call_.emplace(std::move(call), timeouts()));
}

void SortedScan::OnValues() {
  api::RangePart& part = values_call_->part();
  if (const std::string& key = buffer_[next_].key; query().overlay) {
    query().overlay->Apply(key, api::KeyAfter(key), /*keys_only=*/false, &part.entries);
  }
  next_ += part.count;
  mutable_summary().returned += part.count;
  phase_ = Phase::kEmitting;
  Emit(std::move(part.entries));
}

}  // namespace cairn::ops
