#include "api/ops/sorted_scan.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "api/ops/overlay.h"
#include "base/common/limits.h"

namespace cairn::ops {
namespace {

/// Up to this limit, a second call for the values is cheaper than reading all values may be.
constexpr std::uint64_t kMaxLimitToDeferValues = 16;
constexpr std::size_t kMaxKeysPerCall = 256;

/// Includes the tree node and the allocator's overhead.
std::size_t BufferedBytes(const api::Entry& entry) { return EntryBytes(entry) + 64; }

void OmitValue(api::Entry* entry) {
  entry->omitted_bytes += entry->value.size();
  std::string().swap(entry->value);
}

}  // namespace

SortedScan::SortedScan(ScanQuery query, const Timeouts& timeouts)
    : ScanStrategy(std::move(query), timeouts),
      reads_keys_only_(
          shape().sort != SortBy::kValue &&
          (shape().keys_only || (shape().limit != 0 && shape().limit <= kMaxLimitToDeferValues))),
      skips_values_(reads_keys_only_) {}

bool SortedScan::Rewind() {
  if (phase_ < Phase::kEmitting || resume_after_ || !status().ok()) {
    return false;
  }
  Reset();
  mutable_summary().returned = 0;
  allows_blank_values_ = false;
  next_ = buffer_.begin();
  phase_ = Phase::kEmitting;
  return true;
}

void SortedScan::Advance() {
  switch (phase_) {
    case Phase::kNew: {
      phase_ = Phase::kScanning;
      const ScanShape read_shape{
          .keys_only = reads_keys_only_, .wants_count = true, .filter = shape().filter};
      forward_.emplace(Subquery(query().from, query().to, read_shape), timeouts());
      if (skips_values_) {
        forward_->AllowOmittedValues();
      }
      return Await(&*forward_);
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
    OmitValue(&entry);
  }
  buffered_bytes_ += BufferedBytes(entry);
  buffer_.insert(buffer_.end(), std::move(entry));
  if (buffered_bytes_ > query().max_buffer_bytes && !skips_values_ &&
      shape().sort != SortBy::kValue) {
    SkipValues();
  }
  const auto too_many = [this] {
    return shape().limit != 0 && buffer_.size() > shape().limit - summary().returned;
  };
  while (buffer_.size() > 1 && (too_many() || !FitBuffer())) {
    first_omitted_ = std::move(buffer_.extract(std::prev(buffer_.end())).value());
    buffered_bytes_ -= BufferedBytes(*first_omitted_);
  }
}

void SortedScan::SkipValues() {
  skips_values_ = true;
  forward_->AllowOmittedValues();
  for (auto next = buffer_.begin(); next != buffer_.end();) {
    Buffer::node_type node = buffer_.extract(next++);
    buffered_bytes_ -= node.value().value.size();
    OmitValue(&node.value());
    buffer_.insert(next, std::move(node));
  }
}

bool SortedScan::FitBuffer() {
  const std::size_t needed = buffered_bytes_ - std::min(buffered_bytes_, query().max_buffer_bytes);
  std::size_t* const spare = query().spare_buffer_bytes;
  if (spare == nullptr || needed > *spare + borrowed_bytes_) {
    return needed == 0;
  }
  *spare = *spare + std::exchange(borrowed_bytes_, needed) - needed;
  return true;
}

void SortedScan::ClearBuffer() {
  buffer_.clear();
  buffered_bytes_ = 0;
  FitBuffer();
}

void SortedScan::EndPass() {
  PinRevision(forward_->summary().revision, forward_->summary().slot);
  mutable_summary().count = forward_->summary().count;
  next_ = buffer_.begin();
  phase_ = Phase::kEmitting;
}

void SortedScan::EmitPart() {
  if (next_ == buffer_.end()) {
    if (first_omitted_ && IsAtLimit()) {
      RecordOmitted(first_omitted_->key);
    }
    if (!first_omitted_ || IsAtLimit()) {
      return End({});
    }
    resume_after_ = *buffer_.rbegin();
    ClearBuffer();
    first_omitted_.reset();
    reads_keys_only_ = skips_values_;  // The sizes of past values cost a read in each pass.
    phase_ = Phase::kNew;
    return;
  }
  if (skips_values_ && !shape().keys_only && (reads_keys_only_ || !allows_blank_values_)) {
    return LoadValues();
  }
  std::vector<api::Entry> part;
  for (std::size_t bytes = 0; next_ != buffer_.end() && bytes < kMaxRangeBytes;) {
    api::Entry& entry = part.emplace_back(*next_++);
    const std::size_t value_bytes = entry.value.size() + std::exchange(entry.omitted_bytes, 0);
    entry.value.resize(shape().keys_only ? 0 : value_bytes);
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
  for (auto entry = next_; entry != buffer_.end() && call.keys.size() < max_keys; ++entry) {
    call.keys.push_back(entry->key);
  }
  phase_ = Phase::kLoading;
  Await(&values_call_.emplace(std::move(call), timeouts()));
}

void SortedScan::OnValues() {
  api::RangePart& part = values_call_->part();
  if (const std::string& key = next_->key; query().overlay) {
    query().overlay->Apply(key, api::KeyAfter(key), /*keys_only=*/false, &part.entries);
  }
  std::advance(next_, part.count);
  mutable_summary().returned += part.count;
  phase_ = Phase::kEmitting;
  Emit(std::move(part.entries));
}

}  // namespace cairn::ops
